/** The secret of each run that a data folder took part in: its bytes as hex in `secrets/<run id>`, readable by the owner only. */
import { fromString } from 'uint8arrays/from-string'
import { toString as asText } from 'uint8arrays/to-string'
import type { Storage } from '../ports/storage.ts'
import { GrapevineError } from '../util/errors.ts'
import { RUN_SECRET_BYTES } from '../wire/limits.ts'

/** Returns null if no secret is stored for `run` (its id in hex). Throws `bad_secret` if the file is damaged. */
export async function loadRunSecret(storage: Storage, run: string): Promise<Uint8Array | null> {
  const stored = await storage.read(fileOf(run))
  if (stored === null) return null
  const hex = asText(stored, 'utf8').trim()
  if (/^[0-9a-f]*$/.test(hex) && hex.length === 2 * RUN_SECRET_BYTES) return fromString(hex, 'base16')
  const message = `The file ${fileOf(run)} in the data folder is damaged: copy it from another trusted peer, join again with an invite token, or delete it to continue without the run's secret.`
  throw new GrapevineError('bad_secret', 'local', message, { file: fileOf(run) })
}

export function saveRunSecret(storage: Storage, run: string, secret: Uint8Array): Promise<void> {
  return storage.write(fileOf(run), fromString(`${asText(secret, 'base16')}\n`, 'utf8'), { secret: true })
}

function fileOf(run: string): string {
  return `secrets/${run}`
}

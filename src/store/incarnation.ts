/**
 * The incarnation is a number that rises each time a peer starts, even if its clock was set back. Messages carry this number, so that
 * messages from before a restart can be recognised as older. It is stored as a decimal number in the file `incarnation`.
 */
import type { Storage } from '../ports/storage.ts'
import { GrapevineError } from '../util/errors.ts'

const FILE = 'incarnation'

/**
 * Returns max(stored + 1, `unixSeconds`). The number is written durably first, so that a number that was announced to other peers is never
 * reused. Throws `bad_incarnation` if the file is damaged, because a guess could repeat an earlier number.
 */
export async function nextIncarnation(storage: Storage, unixSeconds: number): Promise<number> {
  const next = await dueIncarnation(storage, unixSeconds)
  await storage.write(FILE, new TextEncoder().encode(`${next}\n`))
  return next
}

/** The number that `nextIncarnation` would return now. Nothing is written. */
export async function dueIncarnation(storage: Storage, unixSeconds: number): Promise<number> {
  const stored = await storage.read(FILE)
  return Math.max(stored === null ? 0 : parse(stored) + 1, Math.floor(unixSeconds))
}

function parse(file: Uint8Array): number {
  const text = new TextDecoder().decode(file)
  const value = Number(text)
  // The value must be below the largest safe integer, so that it can still be incremented.
  if (!/^\d{1,16}\n$/.test(text) || value >= Number.MAX_SAFE_INTEGER) {
    const message = `The file ${FILE} in the data folder is damaged: delete it and identity.key to continue as a new peer.`
    throw new GrapevineError('bad_incarnation', 'local', message, { file: FILE })
  }
  return value
}

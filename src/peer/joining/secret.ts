/**
 * How a daemon comes to its run's secret: the creator draws it, a joiner takes it from the invite token, and both keep it in the data folder. A run from
 * before there were secrets, and one that was joined by a bare address, has none.
 */
import { fromString } from 'uint8arrays/from-string'
import type { Storage } from '../../ports/storage.ts'
import type { RunChoice } from '../../settings/run-choice.ts'
import { loadRunSecret, saveRunSecret } from '../../store/run-secret.ts'
import { equalBytes } from '../../util/bytes.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { RUN_SECRET_BYTES } from '../../wire/limits.ts'
import type { TrustedPeers } from '../membership/trusted.ts'
import type { PeerPorts } from '../run/run.ts'

type Warn = (code: string, message: string) => void

/** Before joining, so that no checkpoint of the run is ever stored without its secret. */
export async function storeInvitedSecret(choice: RunChoice, storage: Storage): Promise<void> {
  const invited = invitedSecret(choice)
  if (invited !== null && (await stored(storage, invited.run)) === null) await saveRunSecret(storage, invited.run, invited.secret)
}

/** The invite token's, or else the stored one; null: there is neither. Throws `bad_secret`. */
export async function knownSecret(choice: RunChoice, run: string, storage: Storage): Promise<Uint8Array | null> {
  const invited = invitedSecret(choice)
  return invited?.run === run ? invited.secret : loadRunSecret(storage, run)
}

/** For a new run; stored before it is returned. */
export async function createSecret(run: string, { storage, random }: Pick<PeerPorts, 'storage' | 'random'>): Promise<Uint8Array> {
  const secret = new Uint8Array(Uint32Array.from({ length: RUN_SECRET_BYTES / 4 }, () => random.uint32()).buffer)
  await saveRunSecret(storage, run, secret)
  return secret
}

/** A token's secret replaces another stored one only once a peer has proved it, so a wrong token costs nothing. The returned function ends the wait. */
export function storeOnceConfirmed(choice: RunChoice, run: string, trusted: TrustedPeers, storage: Storage, warn: Warn): () => void {
  const invited = invitedSecret(choice)
  if (invited?.run !== run) return () => undefined
  const replace = async () => {
    const kept = await stored(storage, run)
    if (kept !== null && equalBytes(kept, invited.secret)) return
    await saveRunSecret(storage, run, invited.secret)
    warn(
      'secret_replaced',
      "The data folder held another secret for this run; it now holds the invite token's, which another peer has proved.",
    )
  }
  const release = trusted.onChange(() => {
    if (!trusted.isSecretConfirmed) return
    release()
    replace().catch((error: unknown) => warn('bad_secret', `The run's secret could not be stored: ${messageOf(error)}`))
  })
  return release
}

export function invitedSecret(choice: RunChoice): { readonly run: string; readonly secret: Uint8Array } | null {
  if (!('join' in choice) || choice.runId === undefined || choice.secret === undefined) return null
  return { run: choice.runId, secret: fromString(choice.secret, 'base16') }
}

/** For a peer that has a token, a damaged file counts as none. */
async function stored(storage: Storage, run: string): Promise<Uint8Array | null> {
  try {
    return await loadRunSecret(storage, run)
  } catch (error) {
    if (!(error instanceof GrapevineError && error.code === 'bad_secret')) throw error
    return null
  }
}

/**
 * Obtains a peer's copy of the run's secret, with which invited peers prove to each other that they may be trusted. The creator generates
 * it, a joiner takes it from the invite token, and both store it in the data folder. In a run that stays on one machine, a joiner without a
 * token takes it from its source peer, if the same user started that one. Any other peer that joined by a plain address has no secret.
 */

import { equals as equalBytes } from 'uint8arrays/equals'
import { fromString } from 'uint8arrays/from-string'
import type { PeerId } from '../../ports/network.ts'
import type { Storage } from '../../ports/storage.ts'
import type { RunChoice } from '../../settings/run-choice.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { loadRunSecret, saveRunSecret } from '../../store/run-secret.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { RUN_SECRET_BYTES } from '../../wire/limits.ts'
import type { TrustedPeers } from '../membership/trusted.ts'
import type { PeerPorts } from '../run/run.ts'
import { staysOnMachine } from './own-trust.ts'

type Warn = (code: string, message: string) => void

/** Stores the invite token's secret. Call this before joining, so that no checkpoint of the run is ever stored without its secret. */
export async function storeInvitedSecret(choice: RunChoice, storage: Storage): Promise<void> {
  const invited = invitedSecret(choice)
  if (invited !== null && (await stored(storage, invited.run)) === null) await saveRunSecret(storage, invited.run, invited.secret)
}

/** The invite token's secret, or else the stored one, or null if there is neither. Throws `bad_secret`. */
export async function knownSecret(choice: RunChoice, run: string, storage: Storage): Promise<Uint8Array | null> {
  const invited = invitedSecret(choice)
  return invited?.run === run ? invited.secret : loadRunSecret(storage, run)
}

/**
 * The secret of a peer without a token in a run that stays on this machine: the stored one, or else the one that `source` offers to its own
 * user's peers, which is then stored. Null for any other peer.
 */
export async function localSecret(settings: PeerSettings, run: string, source: PeerId, ports: PeerPorts): Promise<Uint8Array | null> {
  const { storage, sameUser } = ports
  if (sameUser === undefined || invitedSecret(settings.run) !== null || !(await staysOnMachine(settings, run, storage))) return null
  const kept = await stored(storage, run)
  const offered = kept === null ? await sameUser.secretOf(run, source) : null
  if (offered !== null) await saveRunSecret(storage, run, offered)
  return kept ?? offered
}

/** Generates and stores the secret of a new run. */
export async function createSecret(run: string, { storage, random }: Pick<PeerPorts, 'storage' | 'random'>): Promise<Uint8Array> {
  const secret = new Uint8Array(Uint32Array.from({ length: RUN_SECRET_BYTES / 4 }, () => random.uint32()).buffer)
  await saveRunSecret(storage, run, secret)
  return secret
}

/**
 * Replaces a different stored secret with the invite token's, but only once another peer has proved that it has the same one. A wrong token
 * thus does no harm. The returned function stops waiting.
 */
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

/** Loads the stored secret. A damaged file counts as missing, because the caller has an invite token to replace it from. */
async function stored(storage: Storage, run: string): Promise<Uint8Array | null> {
  try {
    return await loadRunSecret(storage, run)
  } catch (error) {
    if (!(error instanceof GrapevineError && error.code === 'bad_secret')) throw error
    return null
  }
}

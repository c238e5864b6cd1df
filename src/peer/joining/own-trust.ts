/**
 * Whom a peer trusts without a proof, by its settings and its data folder, and whose replica it may take before it takes part. Listening on loopback
 * grants trust only in a run that has never reached beyond this machine, so a resume without the earlier flags trusts nobody new.
 */
import type { PeerId } from '../../ports/network.ts'
import type { Storage } from '../../ports/storage.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { loadAddresses } from '../../store/addresses.ts'
import { loadRunAccess, saveRunAccess } from '../../store/run-access.ts'
import { isLoopback } from '../../util/addresses/address.ts'
import { decodeCredential } from '../../wire/credential.ts'
import { Authors } from '../membership/authors.ts'
import { requestCredential } from '../membership/credentials.ts'
import { type Granted, TrustedPeers, trustScope } from '../membership/trusted.ts'
import type { PeerPorts, Run } from '../run/run.ts'

export async function grantedTrust(settings: PeerSettings, run: string, storage: Storage): Promise<Granted> {
  if (!settings.trust) return false
  if (settings.trustGiven === true || settings.swarmKey !== null || settings.allow !== null) return true
  const [{ open }, addresses] = await Promise.all([loadRunAccess(storage, run), loadAddresses(storage, run)])
  return !open && addresses.every(isLoopback) && 'loopback'
}

/** Before the peer takes part. `from`: the peer whose replica it has just taken. */
export async function rememberAccess(settings: PeerSettings, run: string, storage: Storage, from: PeerId | undefined): Promise<void> {
  const before = await loadRunAccess(storage, run)
  const given = 'join' in settings.run ? settings.run.join : []
  const open = before.open || ![...settings.listen, ...settings.announce, ...given].every(isLoopback)
  const source = (given.length > 0 ? from : null) ?? before.source
  if (open !== before.open || source !== before.source) await saveRunAccess(storage, run, { open, source })
}

/** `isNamed`: the user chose this peer to join through. Rejects where its credential is needed and it gives none. */
export type MayGiveReplica = (peer: PeerId, isNamed: boolean, signal: AbortSignal) => Promise<boolean>

/** No credentials have come by gossip yet, so each peer is asked for its own. */
export function replicaRule(run: Run, { network }: PeerPorts, granted: Granted, secret: Uint8Array | null): MayGiveReplica {
  const scope = trustScope(run.manifest, granted !== false, secret !== null)
  const trusted = new TrustedPeers(new Authors(), scope, granted === 'loopback' ? network : null)
  return async (author, isNamed, signal) => {
    if (secret !== null && !trusted.has(author)) {
      const bytes = await requestCredential(network, author, Uint8Array.of(0), signal)
      const { proof, ...shown } = decodeCredential(bytes, { run: run.id, author, secret })
      trusted.note(author, { ...shown, proved: proof === 'right' })
    }
    return trusted.may(author, 'give', isNamed ? 'requested replica' : 'replica')
  }
}

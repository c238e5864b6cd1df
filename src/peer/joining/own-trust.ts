/**
 * Decides whom a peer trusts without proof of the run's secret, based on its settings and data folder, and whose replica it may copy before
 * it takes part. Listening on loopback grants trust only in a run that has never been reachable from other machines. Resuming without the
 * earlier flags therefore never extends trust.
 */
import type { PeerId } from '../../ports/network.ts'
import type { Storage } from '../../ports/storage.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { loadAddresses } from '../../store/addresses.ts'
import { loadRunAccess, saveRunAccess } from '../../store/run-access.ts'
import { isLoopback } from '../../util/addresses/address.ts'
import { decodeCredential } from '../../wire/credential.ts'
import { requestCredential } from '../membership/credentials.ts'
import { RemotePeers } from '../membership/remote-peers.ts'
import { type Granted, TrustedPeers, trustScope } from '../membership/trusted.ts'
import type { PeerPorts, Run } from '../run/run.ts'

/** Who is trusted without proof: all peers (true), none (false), or only those on this machine (`loopback`). */
export async function grantedTrust(settings: PeerSettings, run: string, storage: Storage): Promise<Granted> {
  // `trustGiven` is the flag `--trust`. `trust` is also true with a swarm key, an allow-list, or only loopback addresses.
  if (!settings.trust) return false
  if (settings.trustGiven === true || settings.swarmKey !== null || settings.allow !== null) return true
  const [{ open }, addresses] = await Promise.all([loadRunAccess(storage, run), loadAddresses(storage, run)])
  return !open && addresses.every(isLoopback) && 'loopback'
}

/**
 * Records whether the run is reachable from other machines, which peer it was joined through, and this peer's name. Call it before the peer
 * takes part. `from` is the peer whose replica was just copied.
 */
export async function rememberAccess(settings: PeerSettings, run: string, storage: Storage, from: PeerId | undefined): Promise<void> {
  const before = await loadRunAccess(storage, run)
  const given = 'join' in settings.run ? settings.run.join : []
  const open = before.open || ![...settings.listen, ...settings.announce, ...given].every(isLoopback)
  const source = (given.length > 0 ? from : null) ?? before.source
  const name = settings.peerName ?? before.name
  if (open !== before.open || source !== before.source || name !== before.name) await saveRunAccess(storage, run, { open, source, name })
}

/**
 * Whether this peer may copy the replica of `peer`. `isNamed` is true if the user chose that peer to join through. Rejects if the peer's
 * credential (its proof of the run's secret) is needed and it sends none.
 */
export type MayGiveReplica = (peer: PeerId, isNamed: boolean, signal: AbortSignal) => Promise<boolean>

/** Creates the `MayGiveReplica` check. No credentials have arrived by gossip at this point, so it asks each peer directly. */
export function replicaRule(run: Run, { network }: PeerPorts, granted: Granted, secret: Uint8Array | null): MayGiveReplica {
  const scope = trustScope(run.manifest, granted !== false, secret !== null)
  const trusted = new TrustedPeers(new RemotePeers(), scope, granted === 'loopback' ? network : null)
  return async (peer, isNamed, signal) => {
    if (secret !== null && !trusted.has(peer)) {
      const bytes = await requestCredential(network, peer, Uint8Array.of(0), signal)
      const { proof, ...shown } = decodeCredential(bytes, { run: run.id, sender: peer, secret })
      trusted.note(peer, { ...shown, proved: proof === 'right' })
    }
    // A replica must come from a trusted peer, with one exception. If this peer can trust nobody (it has neither the run's secret nor
    // granted trust), it may copy the replica of the peer that the user chose (`requested replica`).
    return trusted.may(peer, 'give', isNamed ? 'requested replica' : 'replica')
  }
}

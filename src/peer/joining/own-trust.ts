/**
 * Decides whom a peer trusts without proof of the run's secret, whether its run has stayed on this machine, and whose replica it may copy
 * before it takes part. An address grants no trust, since every user of a machine can reach loopback.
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
import { TrustedPeers, trustScope } from '../membership/trusted.ts'
import type { PeerPorts, Run } from '../run/run.ts'

/** Whether the peer trusts all peers without proof: on request, or because a swarm key or an allow-list keeps all others out. */
export function trustsAll({ trustGiven, swarmKey, allow }: PeerSettings): boolean {
  return trustGiven === true || swarmKey !== null || allow !== null
}

/** Whether every address that this peer listens on, announces, joins or has stored is on loopback, and always was in this run. */
export async function staysOnMachine(settings: PeerSettings, run: string, storage: Storage): Promise<boolean> {
  const [{ open }, addresses] = await Promise.all([loadRunAccess(storage, run), loadAddresses(storage, run)])
  return !open && [...addressesOf(settings), ...addresses].every(isLoopback)
}

function addressesOf({ listen, announce, run }: PeerSettings): readonly string[] {
  return [...listen, ...announce, ...('join' in run ? run.join : [])]
}

/**
 * Records whether the run is reachable from other machines, which peer it was joined through, and this peer's name. Call it before the peer
 * takes part. `from` is the peer whose replica was just copied.
 */
export async function rememberAccess(settings: PeerSettings, run: string, storage: Storage, from: PeerId | undefined): Promise<void> {
  const before = await loadRunAccess(storage, run)
  const given = 'join' in settings.run ? settings.run.join : []
  const open = before.open || !addressesOf(settings).every(isLoopback)
  const source = (given.length > 0 ? from : null) ?? before.source
  const name = settings.peerName ?? before.name
  if (open !== before.open || source !== before.source || name !== before.name)
    await saveRunAccess(storage, run, { ...before, open, source, name })
}

/**
 * Whether this peer may copy the replica of `peer`. `isNamed` is true if the user chose that peer to join through. Rejects if the peer's
 * credential (its proof of the run's secret) is needed and it sends none.
 */
export type MayGiveReplica = (peer: PeerId, isNamed: boolean, signal: AbortSignal) => Promise<boolean>

/** Creates the `MayGiveReplica` check. No credentials have arrived by gossip at this point, so it asks each peer directly. */
export function replicaRule(run: Run, { network }: PeerPorts, settings: PeerSettings, secret: Uint8Array | null): MayGiveReplica {
  const scope = trustScope(run.manifest, trustsAll(settings), secret !== null)
  const trusted = new TrustedPeers(new RemotePeers(), scope)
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

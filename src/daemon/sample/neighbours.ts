/** The connected peers of a run, as a peer sees them that may not take part yet, and so has exchanged no credentials by gossip. */

import { hostname } from 'node:os'
import { trustsAll } from '../../peer/joining/own-trust.ts'
import { knownSecret } from '../../peer/joining/secret.ts'
import { requestCredential } from '../../peer/membership/credentials.ts'
import { defaultName, sentName } from '../../peer/membership/names.ts'
import { trustScope } from '../../peer/membership/trusted.ts'
import type { EnteredRun, PeerPorts } from '../../peer/run/run.ts'
import type { PeerId } from '../../ports/network.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { loadAddresses } from '../../store/addresses.ts'
import { dueIncarnation } from '../../store/incarnation.ts'
import { loadRunAccess } from '../../store/run-access.ts'
import { withDeadline } from '../../util/deadline.ts'
import { systemClock } from '../../util/system-clock.ts'
import { decodeCredential, encodeCredential } from '../../wire/credential.ts'
import { DIAL_MS } from './limits.ts'

interface Own {
  readonly credential: Uint8Array
  readonly secret: Uint8Array | null
  readonly trustsAll: boolean
  /** The addresses that the user gave to `join`. */
  readonly given: readonly string[]
}

export class Neighbours {
  readonly run: string
  readonly ports: PeerPorts
  /** The peers that the user chose to join through. */
  readonly chosen = new Set<PeerId>()
  readonly #own: Own

  static async of(
    { id: run, manifest, source }: Omit<EnteredRun, 'environment'>,
    settings: PeerSettings,
    ports: PeerPorts,
  ): Promise<Neighbours> {
    const sender = ports.network.id
    const [secret, access] = await Promise.all([knownSecret(settings.run, run, ports.storage), loadRunAccess(ports.storage, run)])
    const scope = trustScope(manifest, trustsAll(settings), secret !== null)
    const name = sentName(settings.peerName ?? access.name ?? defaultName(hostname(), sender), sender, scope)
    // The number is below this start's incarnation, whose credential therefore replaces this one, and not below the previous start's.
    const incarnation = (await dueIncarnation(ports.storage, systemClock.unixSeconds())) - 1
    const shown = { incarnation, trustsAll: scope === 'all', name }
    const credential = encodeCredential(shown, { run, sender, secret })
    const given = 'join' in settings.run ? settings.run.join : []
    const neighbours = new Neighbours(run, ports, { credential, secret, trustsAll: shown.trustsAll, given })
    for (const id of [source ?? access.source ?? []].flat()) neighbours.chosen.add(id)
    return neighbours
  }

  private constructor(run: string, ports: PeerPorts, own: Own) {
    this.run = run
    this.ports = ports
    this.#own = own
  }

  get credential(): Uint8Array {
    return this.#own.credential
  }

  /** The chosen peers come first. */
  connected(): PeerId[] {
    const ids = this.ports.network.peers().map(({ id }) => id)
    return ids.sort((a, b) => Number(this.chosen.has(b)) - Number(this.chosen.has(a)))
  }

  /** Dials the given and the stored addresses if this peer has no connection yet, as when it resumes. A silent peer is left out. */
  async reach(signal: AbortSignal): Promise<void> {
    const { network, clock, storage } = this.ports
    if (network.peers().length > 0) return
    const { given } = this.#own
    const addresses = new Set([...given, ...(await loadAddresses(storage, this.run))])
    const dial = async (address: string, inTime: AbortSignal) => {
      const peer = await network.dial(address, inTime)
      if (given.includes(address)) this.chosen.add(peer)
    }
    await withDeadline(clock, DIAL_MS, signal, new Error('No peer answered in time.'), (inTime) =>
      Promise.allSettled([...addresses].map((address) => dial(address, inTime))),
    )
  }

  /** Exchanges credentials with `peer`, and resolves with whether this peer trusts it. A peer that does not answer is not trusted. */
  async greet(peer: PeerId, signal: AbortSignal): Promise<boolean> {
    const { credential, secret, trustsAll: isAnyTrusted } = this.#own
    return requestCredential(this.ports.network, peer, credential, signal)
      .then((bytes) => isAnyTrusted || decodeCredential(bytes, { run: this.run, sender: peer, secret }).proof === 'right')
      .catch(() => false)
  }
}

/**
 * Collects the best policy of each trusted peer, so that `--of swarm` can later choose among them. A running peer serves its own best
 * policy to trusted peers, and stores theirs. It fetches them soon after a peer joins, every minute, on request, and when either peer
 * stops. Its data folder therefore has them after all peers have stopped, in whatever order.
 *
 * `trusted.may(id, 'give', kind)` asks whether that peer may send such data to this one.
 */
import { savedCandidates } from '../../learn/search/saved.ts'
import type { PeerId } from '../../ports/network.ts'
import { candidateFields } from '../../store/candidate-policies.ts'
import type { Checkpoint } from '../../store/checkpoint-file.ts'
import { bestName, isSettled, readCheckpoint } from '../../store/checkpoints.ts'
import { digitsOf } from '../../store/numbered-files.ts'
import type { Roster } from '../../store/swarm-policies.ts'
import { within } from '../../util/deadline.ts'
import { messageOf } from '../../util/errors.ts'
import { MAX_RESPONSE_BYTES } from '../../wire/limits.ts'
import type { Keeper } from '../keeper.ts'
import type { Peer } from '../peer.ts'
import type { PeerPorts } from '../run/run.ts'
import { type Fetched, KeptPolicies } from './kept.ts'
import { FETCH_BYTES_PER_SECOND, FETCH_PERIOD_MS, FIRST_FETCH_MS, HANDOVER_MS } from './limits.ts'
import { LEAVING, POLICY_PROTOCOL } from './protocol.ts'
import { PolicyServer } from './server.ts'

export interface SwarmPoliciesOptions {
  readonly peer: Pick<Peer, 'run' | 'trusted' | 'remotes' | 'recentSnapshot'>
  readonly ports: PeerPorts
  /** The run's secret, with which a requester can prove that it was invited. Null if this peer does not have it. */
  readonly secret: Uint8Array | null
  /** The stored list of trusted peers, with this peer's current name and swarm key. */
  readonly roster: Roster
  readonly keeper: Pick<Keeper, 'ofReplica'>
}

export class SwarmPolicies {
  readonly #options: SwarmPoliciesOptions
  readonly #kept: KeptPolicies
  readonly #server: PolicyServer
  readonly #ending = new AbortController()

  constructor(options: SwarmPoliciesOptions) {
    const { peer, ports, secret, roster } = options
    const { run, trusted } = peer
    this.#options = options
    this.#kept = new KeptPolicies({ ports, run: run.id, shape: run, roster, credential: new Uint8Array(), signal: this.#ending.signal })
    this.#server = new PolicyServer({
      ...{ ports, run: run.id, secret },
      trusted,
      best: () => this.#best(),
      onLeaving: (id) => this.#kept.fetch([id]),
    })
  }

  start(): void {
    this.#server.serve()
    const release = this.#options.peer.trusted.onChange(() => this.#note())
    this.#ending.signal.addEventListener('abort', release)
    this.#note()
    // The loop ends by rejecting when the signal aborts.
    this.#fetchNowAndThen().catch(() => undefined)
  }

  /** Fetches the policy of every trusted peer that is or was in the run. Never rejects. */
  fetchAll(): Promise<Fetched> {
    this.#note()
    const { trusted, remotes } = this.#options.peer
    // Skip a formerly trusted peer that has rejoined as an untrusted one.
    return this.#kept.fetch(this.#kept.ids.filter((id) => remotes.get(id)?.state !== 'alive' || trusted.may(id, 'give', 'policy')))
  }

  /** Exchanges policies with the connected trusted peers, for at most HANDOVER_MS. The learner and the network must still be running. */
  async stop(): Promise<void> {
    const { network, clock } = this.#options.ports
    const { signal } = this.#ending
    const others = this.#connected()
    this.#server.expire()
    const limits = { maxResponseBytes: MAX_RESPONSE_BYTES, timeoutMs: HANDOVER_MS, signal }
    const told = others.map((id) => network.request(id, POLICY_PROTOCOL, Uint8Array.of(LEAVING), limits))
    await within(clock, HANDOVER_MS, Promise.allSettled([this.#kept.fetch(others), ...told]))
    this.#ending.abort()
  }

  async #fetchNowAndThen(): Promise<never> {
    const { clock } = this.#options.ports
    let asked: readonly PeerId[] = []
    for (let askedAtMs = clock.now(), restMs = FIRST_FETCH_MS; ;) {
      await clock.sleep(restMs, this.#ending.signal)
      const connected = this.#connected()
      const isDue = clock.now() - askedAtMs >= FETCH_PERIOD_MS
      const before = this.#kept.bytes
      this.#note()
      await this.#kept.fetch(isDue ? connected : connected.filter((id) => !asked.includes(id)))
      asked = connected
      if (isDue) askedAtMs = clock.now()
      restMs = Math.max(FIRST_FETCH_MS, (1_000 * (this.#kept.bytes - before)) / FETCH_BYTES_PER_SECOND)
    }
  }

  #connected(): readonly PeerId[] {
    const { peer, ports } = this.#options
    const direct = new Set(ports.network.peers().flatMap(({ id, relayed }) => (relayed ? [] : [id])))
    return peer.trusted.alive().filter((id) => direct.has(id))
  }

  /** Stores the names and addresses of the trusted peers that are alive. */
  #note(): void {
    const { peer, ports } = this.#options
    const { trusted, remotes } = peer
    const alive = trusted
      .alive()
      .map((id) => ({ id, name: trusted.nameOf(id), addresses: [...(remotes.get(id)?.heartbeat?.addresses ?? [])] }))
    // A data folder that cannot be written is reported with the next checkpoint.
    this.#kept.note(alive).catch((error: unknown) => ports.log.info('the trusted peers could not be stored', { reason: messageOf(error) }))
  }

  /**
   * The policies to offer to other peers. If the stored best checkpoint has already been compared with the current replica, it alone is
   * offered. Otherwise the current replica comes first and the stored checkpoint second, for the receiver to compare. In a hyperparameter
   * search, only the current replica is offered, with the state of all candidates. No checkpoint is written.
   */
  async #best(): Promise<Checkpoint[]> {
    const { peer, ports, keeper } = this.#options
    const digits = digitsOf(peer.run.id)
    const [replica, { checkpoint: stored }] = await Promise.all([
      peer.recentSnapshot(0),
      readCheckpoint(ports.storage, bestName(digits), digits),
    ])
    const now = keeper.ofReplica(replica, peer.run.learner.progress().steps, null)
    if ('search' in peer.run.manifest) {
      const members = savedCandidates(await peer.run.learner.saveState({ replay: false }))
      return [{ ...now, state: { ...now.state, ...candidateFields(members) } }]
    }
    if (stored === null) return [now]
    return isSettled(stored.facts, now.facts) ? [stored] : [{ ...now, facts: { ...now.facts, hasRival: true } }, stored]
  }
}

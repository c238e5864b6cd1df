/**
 * The entry point of one peer's parameter averaging. It connects the averaging rule (rule.ts), the schedule of rounds (rounds.ts), and the
 * validation of received messages (gate/gate.ts). The rule is either `changes`, in which peers gossip quantised parameter deltas, or
 * `snapshots`, in which they average whole copies of their parameters. Nothing happens before `start`, or with the strategy `none`.
 *
 * `beside()` is the group with which this peer averages gradients, if it has one.
 */

import type { PeerId } from '../../ports/network.ts'
import { relayedPeers } from '../membership/relayed.ts'
import { Changes } from './changes/changes.ts'
import { withReleasedPeers } from './changes/released.ts'
import { Gate, type GateOptions } from './gate/gate.ts'
import { NewSamples } from './new-samples.ts'
import { Rounds } from './rounds.ts'
import type { RoundOptions, Rule } from './rule.ts'
import type { LedgerEntry } from './snapshots/exchange/ledger.ts'
import { SnapshotAveraging, type SnapshotOptions } from './snapshots/snapshots.ts'
import type { Mass } from './snapshots/strategies/push-sum-mass.ts'

interface AveragingOptions
  extends Omit<SnapshotOptions, 'view' | 'epoch' | 'rounds' | 'samples' | 'isThere'>,
    Pick<GateOptions, 'strictQuotas' | 'onHeard' | 'catchUp'> {
  /** The sorted ids of all participating peers, including this one. The default is the live peers that need no relay. */
  readonly view?: (() => readonly PeerId[]) | undefined
}

export class Averaging {
  readonly #options: AveragingOptions
  readonly #gate: Gate
  readonly #snapshots: SnapshotAveraging
  #changes: Changes | null = null
  #rule: Rule
  #rounds: Rounds | null = null
  /** The cached peer list. The array stays the same until the peers change, so that partner rules can cache their results by it. */
  #view: { readonly changes: number; readonly ids: readonly PeerId[] } | null = null

  constructor(options: AveragingOptions) {
    this.#options = options
    this.#rule = this.#snapshots = new SnapshotAveraging({
      ...options,
      samples: new NewSamples(options.learner.describe()),
      view: () => this.view(),
      epoch: () => this.epoch,
      rounds: () => this.count,
      isThere: (id) => this.#isThere(id),
    })
    this.#gate = new Gate({ ...options, ...this.#snapshots.context, ownNorm: () => this.#snapshots.frames.norm })
  }

  start(): void {
    const { network, remotes, isLockStep, observing, catchUp, beside } = this.#options
    if (!observing) this.#snapshots.start(this.#gate)
    if (this.#snapshots.strategy === null) return
    this.#currentRule()
    this.#rounds = new Rounds({
      ...this.#options,
      rule: () => this.#currentRule(),
      inCompany: () => this.view().length > 1,
      isCovered: () => this.view().every((id) => id === network.id || beside()?.otherMembers().includes(id)),
      isBehind: () => catchUp?.isWaiting === true,
      // How many rounds the others are ahead. A simulation that starts all rounds itself needs no such alignment.
      ahead: () => (isLockStep ? [] : remotes.sample().flatMap((remote) => remote.ahead ?? [])),
    })
  }

  /** Call when another peer becomes alive, so that the first rollout is already divided with that peer. */
  onAlive(): void {
    this.#changes?.expect(this.view().filter((id) => id !== this.#options.network.id))
  }

  /** The current averaging rule. A custom training loop switches to `changes` only once it is known to learn from whole rollouts. */
  get kind(): 'changes' | 'snapshots' {
    const { run, learner } = this.#options
    return run.rule.loopSwitches && learner.describe().iterates ? 'changes' : run.rule.kind
  }

  #currentRule(): Rule {
    if (this.#changes === null && this.kind === 'changes') {
      this.#changes = new Changes(this.#snapshots.context, this.#gate)
      // Peers of older releases cannot read changes, and still get snapshots.
      this.#rule = withReleasedPeers(this.#changes, this.#snapshots)
      this.onAlive()
    }
    return this.#rule
  }

  /** Records the parameters and normaliser statistics from which this peer starts to train. */
  async begin(): Promise<void> {
    const snapshot = await this.#options.snapshots.take()
    this.#snapshots.context.moves.begin(snapshot.parameters)
    this.#snapshots.context.samples.begin(snapshot)
  }

  /**
   * Call when this peer's model state (its replica) has been replaced. Discards the data received so far, which the new replica either
   * already contains or does not match.
   */
  async restart(): Promise<void> {
    for (const remote of this.#options.remotes.values()) {
      remote.pending = null
      remote.normalisers = null
    }
    await this.#changes?.skip('behind')
    await this.begin()
  }

  /** Runs rounds periodically until the peer stops. */
  run(): Promise<void> {
    return this.#rounds?.run(this.#options.signal) ?? Promise.resolve()
  }

  /** Runs one round, after any that are in progress. Rejects if the round fails. */
  once(options: RoundOptions): Promise<void> {
    return this.#rounds?.once(options) ?? Promise.resolve()
  }

  /** The number of this peer's last round, aligned with the other peers' round numbers. */
  get epoch(): number {
    return this.#rounds?.epoch ?? 0
  }

  /** The number of rounds that this peer has made. */
  get count(): number {
    return this.#rounds?.count ?? 0
  }

  counters(): Readonly<Record<string, number>> {
    const counters: Record<string, number> = { rounds: this.count, roundsFailed: this.#rounds?.failed ?? 0, ...this.#snapshots.counters() }
    for (const [name, count] of Object.entries(this.#changes?.counts ?? {})) counters[name] = count + (counters[name] ?? 0)
    return counters
  }

  /** Whether data from the peer `id` may be used, given the quota of senders per IP address. */
  admits(id: PeerId): boolean {
    return this.#gate.admits(id)
  }

  /** The pairwise exchanges for which it is not known that both peers applied their half. Empty if the strategy makes no exchanges. */
  ledger(): readonly LedgerEntry[] {
    return this.#snapshots.strategy?.ledger?.() ?? []
  }

  /** The state of this peer's push-sum weight, or null with other strategies. */
  mass(): Mass | null {
    return this.#snapshots.strategy?.mass?.() ?? null
  }

  /** The sorted ids of all live, participating peers, including this one. */
  view(): readonly PeerId[] {
    const { view, remotes, network } = this.#options
    if (view !== undefined) return view()
    const relayed = relayedPeers(network)
    // `remotes.changes` counts how often the set of peers has changed.
    if (this.#view?.changes !== remotes.changes) this.#view = { changes: remotes.changes, ids: remotes.viewOf(network.id) }
    return relayed.size === 0 ? this.#view.ids : this.#view.ids.filter((id) => !relayed.has(id))
  }

  #isThere(id: PeerId): boolean {
    const { remotes, clock, isLockStep } = this.#options
    const remote = remotes.get(id)
    // Peers in lock step learn before they have heard each other. If each made its first update as a peer alone does, the sum of those
    // updates would push the policy far towards what pays at once.
    if (remote === undefined) return isLockStep
    return (remote.state === 'connecting' || remote.state === 'alive') && !remotes.isMuted(remote, clock.now())
  }
}

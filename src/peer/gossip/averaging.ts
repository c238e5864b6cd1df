/**
 * The entry point of one peer's parameter averaging. It connects the averaging rule (rule.ts), the schedule of rounds (rounds.ts), and the
 * validation of received messages (gate/gate.ts). The rule is either `changes`, in which peers gossip quantised parameter deltas, or
 * `snapshots`, in which they average whole copies of their parameters. An observer, or a run with the strategy `none`, has no rounds.
 *
 *     averaging.start()                       // Listens to other peers. Nothing happens before this call.
 *     averaging.run()                         // Runs rounds in the background. A simulation in lock step calls `once` instead.
 *     await averaging.recordStartingPoint()   // Training may begin after this call.
 *     await averaging.onReplicaReplaced()     // Follows each time that this peer falls behind and copies another peer's weights.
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
  /** Replaces the list of peers that `Averaging.view` would derive from heartbeats. The ids are sorted, and include this peer's. */
  readonly view?: (() => readonly PeerId[]) | undefined
}

export class Averaging {
  readonly #options: AveragingOptions
  readonly #gate: Gate
  /**
   * The snapshot rule exists even in a run that gossips changes. Peers of older releases read only snapshots, a custom training loop may
   * start with snapshots, and the gate and the rule `changes` both use this rule's `context` (the codec and this peer's own movement).
   */
  readonly #snapshots: SnapshotAveraging
  #changes: Changes | null = null
  #rule: Rule
  #rounds: Rounds | null = null
  /** The cached peer list. The array stays the same until the peers change, so that partner rules can cache their results by it. */
  #cachedView: { readonly changes: number; readonly ids: readonly PeerId[] } | null = null

  constructor(options: AveragingOptions) {
    this.#options = options
    this.#rule = this.#snapshots = new SnapshotAveraging({
      ...options,
      samples: new NewSamples(options.learner.describe()),
      view: () => this.view(),
      epoch: () => this.epoch,
      rounds: () => this.count,
      isThere: (id) => this.#isPresent(id),
    })
    this.#gate = new Gate({ ...options, ...this.#snapshots.context, ownNorm: () => this.#snapshots.frames.norm })
  }

  start(): void {
    const { remotes, isLockStep, observing, catchUp } = this.#options
    if (!observing) this.#snapshots.start(this.#gate)
    if (this.#snapshots.strategy === null) return
    this.#switchRuleIfDue()
    this.#rounds = new Rounds({
      ...this.#options,
      rule: () => this.#switchRuleIfDue(),
      inCompany: () => this.view().length > 1,
      isCovered: () => this.#areAllInGradientGroup(),
      isBehind: () => catchUp?.isWaiting === true,
      // How many rounds the others are ahead. A simulation that starts all rounds itself needs no such alignment.
      ahead: () => (isLockStep ? [] : remotes.sample().flatMap((remote) => remote.ahead ?? [])),
    })
  }

  /** Call when another peer becomes alive. Peers divide a rollout's steps among them, and the first rollout then counts that peer too. */
  onAlive(): void {
    this.#changes?.expect(this.view().filter((id) => id !== this.#options.network.id))
  }

  /** The current averaging rule. A custom training loop switches to `changes` only once it is known to learn from whole rollouts. */
  get kind(): 'changes' | 'snapshots' {
    const { run, learner } = this.#options
    const { rule, switches } = run.manifest.averaging
    return switches && learner.describe().iterates ? 'changes' : rule
  }

  /** Switches to the rule `changes` once `kind` calls for that, and returns the rule in use. */
  #switchRuleIfDue(): Rule {
    if (this.#changes !== null || this.kind !== 'changes') return this.#rule
    this.#changes = new Changes(this.#snapshots.context, this.#gate)
    this.#rule = withReleasedPeers(this.#changes, this.#snapshots)
    this.onAlive()
    return this.#rule
  }

  /** Records the parameters and normaliser statistics from which this peer starts to train. */
  async recordStartingPoint(): Promise<void> {
    const snapshot = await this.#options.snapshots.take()
    this.#snapshots.context.moves.begin(snapshot.parameters)
    this.#snapshots.context.samples.begin(snapshot)
  }

  /**
   * Call when this peer's model state (its replica) has been replaced. Discards the data received so far, which the new replica either
   * already contains or does not match.
   */
  async onReplicaReplaced(): Promise<void> {
    for (const remote of this.#options.remotes.values()) {
      remote.pending = null
      remote.normalisers = null
    }
    await this.#changes?.skip('behind')
    await this.recordStartingPoint()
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

  /** The pairwise exchanges in which perhaps only one peer moved towards the other. Simulations explain a drift of the mean with them. */
  ledger(): readonly LedgerEntry[] {
    return this.#snapshots.strategy?.ledger?.() ?? []
  }

  /** The weighting of this peer's parameters in push-sum, or null with other strategies. Simulations check that its total is constant. */
  mass(): Mass | null {
    return this.#snapshots.strategy?.mass?.() ?? null
  }

  /** This peer's view of who takes part in averaging: the sorted ids of the live peers that need no relay, including this one. */
  view(): readonly PeerId[] {
    const { view, remotes, network } = this.#options
    if (view !== undefined) return view()
    const relayed = relayedPeers(network)
    // `remotes.changes` counts how often the set of peers has changed.
    if (this.#cachedView?.changes !== remotes.changes) this.#cachedView = { changes: remotes.changes, ids: remotes.viewOf(network.id) }
    return relayed.size === 0 ? this.#cachedView.ids : this.#cachedView.ids.filter((id) => !relayed.has(id))
  }

  /** Whether all other peers average gradients with this one. They then have the same parameters, and a round has nothing to average. */
  #areAllInGradientGroup(): boolean {
    const { network, beside: gradientGroup } = this.#options
    return this.view().every((id) => id === network.id || gradientGroup()?.otherMembers().includes(id))
  }

  /** False if the peer `id` has left, gone silent, or been muted for misbehaving. */
  #isPresent(id: PeerId): boolean {
    const { remotes, clock, isLockStep } = this.#options
    const remote = remotes.get(id)
    // Peers in lock step learn before they have heard each other. If each made its first update as a peer alone does, the sum of those
    // updates would push the policy far towards immediate rewards.
    if (remote === undefined) return isLockStep
    return (remote.state === 'connecting' || remote.state === 'alive') && !remotes.isMuted(remote, clock.now())
  }
}

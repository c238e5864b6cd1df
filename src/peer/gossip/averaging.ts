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
import { changeTopic } from '../../wire/protocol.ts'
import { relayedPeers } from '../membership/relayed.ts'
import { Changes } from './changes/changes.ts'
import { Gate, type GateOptions } from './gate/gate.ts'
import { NewSamples } from './new-samples.ts'
import { Rounds } from './rounds.ts'
import type { RoundOptions, Rule, RuleContext } from './rule.ts'
import type { LedgerEntry } from './snapshots/exchange/ledger.ts'
import { SnapshotAveraging, type SnapshotSettings } from './snapshots/snapshots.ts'
import type { Mass } from './snapshots/strategies/push-sum-mass.ts'

interface AveragingOptions extends Omit<RuleContext, 'rounds' | 'samples' | 'isThere'>, GateOptions, SnapshotSettings {
  /** Replaces the list of peers that `Averaging.view` would derive from heartbeats. The ids are sorted, and include this peer's. */
  readonly view?: (() => readonly PeerId[]) | undefined
}

export class Averaging {
  readonly #options: AveragingOptions
  readonly #context: RuleContext
  readonly #gate: Gate
  /** Null in a run that gossips changes from its start. */
  readonly #snapshots: SnapshotAveraging | null
  /** Null until this peer gossips changes. */
  #changes: Changes | null = null
  #rounds: Rounds | null = null
  /** The cached peer list. The array stays the same until the peers change, so that partner rules can cache their results by it. */
  #cachedView: { readonly changes: number; readonly ids: readonly PeerId[] } | null = null

  constructor(options: AveragingOptions) {
    this.#options = options
    this.#context = {
      ...options,
      samples: new NewSamples(options.learner.describe()),
      rounds: () => this.count,
      isThere: (id) => this.#isPresent(id),
    }
    this.#gate = new Gate(options)
    const swarm = { view: () => this.view(), epoch: () => this.epoch, wantsFrames: () => this.#changes === null }
    this.#snapshots =
      options.run.manifest.averaging.rule === 'snapshots' ? new SnapshotAveraging({ ...options, ...this.#context, ...swarm }) : null
  }

  start(): void {
    const { remotes, isLockStep, observing, catchUp } = this.#options
    if (observing) return
    this.#snapshots?.start(this.#gate)
    if (this.#snapshots?.strategy === null) return
    this.#currentRule()
    this.#rounds = new Rounds({
      ...this.#options,
      rule: () => this.#currentRule(),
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

  /** The current averaging rule. */
  get kind(): 'changes' | 'snapshots' {
    const { rule, switches } = this.#options.run.manifest.averaging
    return this.#changes !== null || (switches && this.#isLoopOnPolicy()) ? 'changes' : rule
  }

  /**
   * Whether a custom training loop is known to learn from whole rollouts, and so should switch from snapshots to changes. A loop shows that
   * by its timing, which differs between machines, while peers under different rules cannot average. So a peer also follows a trusted
   * neighbour or its source peer that has switched. Trusted peers follow no guest, so a guest leaves the decision to its source peer.
   */
  #isLoopOnPolicy(): boolean {
    const { run, learner, network, trusted, isGuest } = this.#options
    if (network.subscribers(changeTopic(run.id)).some((id) => id === run.source || !isGuest(id))) return true
    const followsSource = trusted.isGuestOf(run.source) && network.peers().some(({ id }) => id === run.source)
    return learner.describe().iterates === true && !followsSource
  }

  /** Returns the rule in use, and starts the gossip of changes when `kind` first calls for it. */
  #currentRule(): Rule {
    if (this.#changes === null && this.kind === 'changes') {
      this.#changes = new Changes(this.#context, this.#gate)
      this.onAlive()
    }
    return this.#changes ?? this.#snapshots!
  }

  /** Records the parameters and normaliser statistics from which this peer starts to train. */
  async recordStartingPoint(): Promise<void> {
    const snapshot = await this.#options.snapshots.take()
    this.#snapshots?.begin(snapshot.parameters)
    this.#context.samples.begin(snapshot)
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
    const counters: Record<string, number> = { rounds: this.count, roundsFailed: this.#rounds?.failed ?? 0, ...this.#snapshots?.counters() }
    for (const [name, count] of Object.entries(this.#changes?.counts ?? {})) counters[name] = count + (counters[name] ?? 0)
    return counters
  }

  /** Whether data from the peer `id` may be used, given the quota of senders per IP address. */
  admits(id: PeerId): boolean {
    return this.#gate.admits(id)
  }

  /** The pairwise exchanges in which perhaps only one peer moved towards the other. Simulations explain a drift of the mean with them. */
  ledger(): readonly LedgerEntry[] {
    return this.#snapshots?.strategy?.ledger?.() ?? []
  }

  /** The weighting of this peer's parameters in push-sum, or null with other strategies. Simulations check that its total is constant. */
  mass(): Mass | null {
    return this.#snapshots?.strategy?.mass?.() ?? null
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

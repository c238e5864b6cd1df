/**
 * One peer's parameter averaging. It runs the rounds of the manifest's strategy, and connects the parts that they need: encoding and
 * validating parameter frames (the messages that carry a peer's weights), choosing partners, clipping, and scaling the learning rate with
 * the number of peers. Nothing happens before `start`, or if the strategy has no rounds.
 */
import { type CodecModel, codecNamed, payloadBytes } from '../../average/codecs.ts'
import { robustRule } from '../../average/combine.ts'
import { isPlainAveraging, NO_OUTER_STEP } from '../../average/outer.ts'
import { isMutual, pairRuleNamed, partnerBy } from '../../average/partners.ts'
import { consensusLevels } from '../../average/period.ts'
import { Sketcher } from '../../average/sketch.ts'
import { boostsLoop, gossipsChanges } from '../../cooperation/manifest.ts'
import type { PeerId } from '../../ports/network.ts'
import { encodedFrameBytes } from '../../wire/frame.ts'
import type { PeerContext } from '../membership/context.ts'
import { relayedPeers } from '../membership/relayed.ts'
import type { Beside } from './beside.ts'
import { Changes, sendsChanges, sendsOnlySnapshots } from './changes/changes.ts'
import { NO_CLIP, SelfCentredClip } from './clip.ts'
import { Consensus, farApart } from './consensus.ts'
import type { LedgerEntry } from './exchange/ledger.ts'
import { type CatchingUp, Gate, type GateOptions } from './gate/gate.ts'
import { Laggards } from './laggards.ts'
import { MAX_GOSSIP_FRAME_BYTES, MOST_AUTO_PERIOD_UPDATES, PROGRAM_ROUND_MS } from './limits.ts'
import { Mixing } from './mixing.ts'
import { NewSamples } from './new-samples.ts'
import { type FrameContext, OwnFrames } from './own-frames.ts'
import { OwnMoves } from './own-moves.ts'
import { Rounds } from './rounds.ts'
import { Scaler } from './scaler.ts'
import { broadcast } from './strategies/broadcast.ts'
import type { Mass } from './strategies/push-sum-mass.ts'
import { strategyNamed } from './strategies/registry.ts'
import type { RoundOptions, RunningStrategy } from './strategies/strategy.ts'

interface AveragingOptions extends PeerContext, Pick<GateOptions, 'strictQuotas' | 'driven' | 'onHeard'> {
  readonly minPeriodMs: number
  /** The number of peers above which `broadcast` rounds get longer. It applies if the manifest gives none. */
  readonly stretch: number | undefined
  readonly keepDeltas: boolean
  readonly catchUp: CatchingUp | null
  readonly isGuest: (id: PeerId) => boolean
  /** Whether this peer currently uses only its own transitions, in a run where each peer decides whether to share them. */
  readonly collectsAlone: () => boolean
  /** The group with which this peer averages gradients. Null if this peer can be in none. */
  readonly beside: () => Beside | null
  /** Called when a partner does not respond or cannot be connected to. */
  readonly onUnreached: (peer: PeerId) => void
  /**
   * The sorted ids of all participating peers, including this one. By default these are the live peers that are reachable without a relay.
   */
  readonly view?: (() => readonly PeerId[]) | undefined
}

export class Averaging {
  readonly #scaler: Scaler
  readonly #options: AveragingOptions
  readonly #context: FrameContext
  readonly #clip: SelfCentredClip | null
  readonly #consensus: Consensus
  readonly #frames: OwnFrames
  readonly #gate: Gate
  readonly #samples: NewSamples
  #strategy: RunningStrategy | null = null
  #changes: Changes | null = null
  #rounds: Rounds | null = null
  /** The cached peer list. The array stays the same until the peers change, so that partner rules can cache their results by it. */
  #view: { readonly changes: number; readonly ids: readonly PeerId[] } | null = null

  constructor(options: AveragingOptions) {
    this.#options = options
    const { run, compute, learner, emit } = options
    const { strategy, codec: name, robust, outer = NO_OUTER_STEP, period, periodTarget = null } = run.manifest.averaging
    const { slices, moments = [] } = learner.describe()
    const codecModel: CodecModel = { run: run.id, slices: slices.map(({ length }) => length), moments }
    const codec = codecNamed(name, codecModel)
    const frameBytes = encodedFrameBytes(payloadBytes(codec, run.parameterCount), run.normaliserSizes)
    const moves = new OwnMoves(compute, robust !== 'none' || !isPlainAveraging(outer) || strategy === broadcast.name)
    this.#context = { ...options, codec, codecModel, frameBytes, moves }
    this.#clip = robust === 'none' ? null : new SelfCentredClip((id) => this.#distrust(id), this.#laggards())
    this.#consensus = new Consensus({
      levels: run.manifest.program ? null : consensusLevels(run.manifest.algorithm.id),
      period,
      target: periodTarget,
      bounds: { least: 1, most: Math.max(period, MOST_AUTO_PERIOD_UPDATES) },
      onDanger: (relative) => emit(farApart(relative)),
    })
    this.#samples = new NewSamples(learner.describe())
    this.#frames = new OwnFrames(this.#context)
    this.#gate = new Gate({ ...options, ...this.#context, ownNorm: () => this.#frames.norm })
    this.#scaler = new Scaler({
      ...options,
      manifest: run.manifest,
      consensus: this.#consensus,
      rounds: () => this.count,
      isThere: (id) => this.#isThere(id),
    })
  }

  /** Subscribes to the topics and serves the protocols that the strategy needs. */
  start(): void {
    if (this.#options.observing) return
    const { run, network, authors, keepDeltas, driven, refuse, onFailure, beside } = this.#options
    const { averaging } = run.manifest
    const [frames, consensus, gate, scaler] = [this.#frames, this.#consensus, this.#gate, this.#scaler]
    const mixing = new Mixing({ ...this.#context, consensus, scaler, samples: this.#samples, peers: () => this.view().length, beside })
    const otherMembers = () => beside()?.otherMembers() ?? []
    this.#strategy = strategyNamed(averaging.strategy).start({
      ...this.#context,
      clip: this.#clip ?? NO_CLIP,
      robust: robustRule(averaging.robust),
      rule: averaging.partner,
      keepDeltas,
      view: () => this.view(),
      isMate: (id) => otherMembers().includes(id) || (this.#changes !== null && sendsChanges(authors.get(id))),
      poolsWith: () => false,
      epoch: () => this.epoch,
      partner: () => this.#partner(),
      ownFrame: (epoch = this.epoch) => frames.take(epoch),
      boosted: () => this.#changes,
      receive: (author, bytes) => gate.receive(author, bytes),
      expects: (author, frameBytes) => gate.expects(author, frameBytes),
      verify: (author, bytes, how) => gate.verify(author, bytes, how),
      refuse,
      unreached: this.#options.onUnreached,
      apply(delta, own, mixed, within) {
        if (own.moved !== null) consensus.moved(own.moved / own.norm)
        return mixing.apply(delta, own, mixed, within)
      },
    })
    if (this.#strategy === null) return
    this.#begunChanges()
    scaler.begin(this.view().length).catch(onFailure)
    const stretch = averaging.stretch ?? (averaging.strategy === broadcast.name ? this.#options.stretch : undefined)
    this.#rounds = new Rounds({
      ...this.#options,
      strategy: this.#strategy,
      changes: () => this.#begunChanges(),
      needsSnapshots: () => authors.partners().some(sendsOnlySnapshots),
      period: () => scaler.period,
      stretch: () => (stretch === undefined || this.#changes !== null ? 1 : Math.max(1, this.view().length / stretch)),
      patienceMs: run.manifest.program && averaging.strategy === broadcast.name ? PROGRAM_ROUND_MS : undefined,
      inCompany: () => this.view().length > 1,
      isCovered: () => {
        mixing.periodEnded()
        return this.view().every((id) => id === network.id || otherMembers().includes(id))
      },
      isBehind: () => this.#options.catchUp?.isWaiting === true,
      onAlone: () => scaler.mixed([]),
      ahead: () => (driven ? [] : authors.sample().flatMap((author) => author.ahead ?? [])),
    })
  }

  onAlive(): void {
    this.#changes?.expect(this.view().filter((id) => id !== this.#options.network.id))
  }

  /** Begins the gossip of changes once it applies. A training loop must first show that it learns from whole rollouts. */
  #begunChanges(): Changes | null {
    const { run, learner, onFailure } = this.#options
    const { manifest } = run
    const applies = manifest.program ? boostsLoop(manifest) && learner.describe().iterates : gossipsChanges(manifest)
    if (this.#changes !== null || !applies) return this.#changes
    learner.setRateFactor(1).catch(onFailure)
    this.#changes = new Changes({ ...this.#options, ...this.#context, gate: this.#gate, scaler: this.#scaler, samples: this.#samples })
    this.onAlive()
    return this.#changes
  }

  /** Records the replica from which this peer trains. */
  async begin(): Promise<void> {
    const snapshot = await this.#options.snapshots.take()
    this.#context.moves.begin(snapshot.parameters)
    this.#samples.begin(snapshot)
  }

  /** Call when the replica has been replaced. What other peers had sent is in the new replica, or does not fit it. */
  async restart(): Promise<void> {
    for (const author of this.#options.authors.values()) {
      author.pending = null
      author.normalisers = null
    }
    await this.#changes?.forget()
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

  get epoch(): number {
    return this.#rounds?.epoch ?? 0
  }

  /** The number of rounds that this peer has made. */
  get count(): number {
    return this.#rounds?.count ?? 0
  }

  /** The number of parameter frames that this peer has created. */
  get sequence(): number {
    return this.#frames.sequence
  }

  counters(): Readonly<Record<string, number>> {
    const counters: Record<string, number> = {
      rounds: this.count,
      roundsFailed: this.#rounds?.failed ?? 0,
      ...this.#strategy?.counters(),
      clipped: this.#clip?.clipped ?? 0,
      period: this.#scaler.period,
    }
    for (const [name, count] of Object.entries(this.#changes?.counts ?? {})) counters[name] = count + (counters[name] ?? 0)
    return counters
  }

  /** Whether data from this peer may be used, given the quota of senders per IP address. */
  admits(id: PeerId): boolean {
    return this.#gate.admits(id)
  }

  /** The pairwise exchanges for which it is not known that both peers applied their half. Empty if the strategy makes no exchanges. */
  ledger(): readonly LedgerEntry[] {
    return this.#strategy?.ledger?.() ?? []
  }

  /** The state of this peer's push-sum weight, or null with other strategies. */
  mass(): Mass | null {
    return this.#strategy?.mass?.() ?? null
  }

  /** The sorted ids of all live, participating peers, including this one. */
  view(): readonly PeerId[] {
    const { view, authors, network } = this.#options
    if (view !== undefined) return view()
    const relayed = relayedPeers(network)
    if (this.#view?.changes !== authors.changes) this.#view = { changes: authors.changes, ids: authors.viewOf(network.id) }
    return relayed.size === 0 ? this.#view.ids : this.#view.ids.filter((id) => !relayed.has(id))
  }

  /**
   * Creates the detector that tells slow peers from dishonest ones by sketches (small random projections) of their weights. Returns null if
   * frames are too large to sketch on this thread, or if the codec sends different coordinates in each round.
   */
  #laggards(): Laggards | null {
    const { run, random, codec, frameBytes } = this.#context
    if (frameBytes > MAX_GOSSIP_FRAME_BYTES || codec.coordinates(run.parameterCount) !== null) return null
    const secret = random.fork('places')
    const key = Array.from({ length: 4 }, () => secret.uint32()).join(' ')
    let sketcher: Sketcher | null = null
    return new Laggards((parameters) => {
      sketcher ??= new Sketcher(key, run.initial)
      return sketcher.sketch(parameters)
    })
  }

  #partner(): { readonly id: PeerId; readonly mutual: boolean } | null {
    const { run, network, random } = this.#options
    const rule = pairRuleNamed(run.manifest.averaging.partner)
    const view = this.view()
    const context = { self: network.id, view, run: run.id, epoch: this.epoch, random }
    const id = partnerBy(rule, context)
    return id === null ? null : { id, mutual: isMutual(rule, context) }
  }

  #distrust(id: PeerId): void {
    const { authors, clock } = this.#options
    const author = authors.get(id)
    if (author !== undefined && this.#options.isGuest(id)) authors.refuse(author, 'far', clock.now())
  }

  #isThere(id: PeerId): boolean {
    const { authors, clock } = this.#options
    const author = authors.get(id)
    return author !== undefined && (author.state === 'connecting' || author.state === 'alive') && !authors.isMuted(author, clock.now())
  }
}

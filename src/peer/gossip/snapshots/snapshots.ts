/**
 * The averaging rule in which peers exchange snapshots, which are whole copies of their parameters. It runs the manifest's strategy, and
 * connects the parts that a strategy needs: encoding frames (the messages that carry a peer's weights), choosing partners, clipping, and
 * scaling the learning rate with the number of peers.
 */

import { type CodecModel, codecNamed, payloadBytes } from '../../../average/codecs.ts'
import { robustRule } from '../../../average/combine.ts'
import { isPlainAveraging, NO_OUTER_STEP } from '../../../average/outer.ts'
import { isMutual, pairRuleNamed, partnerBy } from '../../../average/partners.ts'
import { consensusLevels } from '../../../average/period.ts'
import { Sketcher } from '../../../average/sketch.ts'
import type { PeerId } from '../../../ports/network.ts'
import { encodedFrameBytes } from '../../../wire/frame.ts'
import { FrameGate } from '../gate/frames.ts'
import type { Gate } from '../gate/gate.ts'
import { MAX_GOSSIP_FRAME_BYTES, MOST_AUTO_PERIOD_UPDATES, PROGRAM_ROUND_MS } from '../limits.ts'
import type { RoundOptions, Rule, RuleContext } from '../rule.ts'
import { NO_CLIP, SelfCentredClip } from './clip.ts'
import { Consensus, farApart } from './consensus.ts'
import { Laggards } from './laggards.ts'
import { Mixing } from './mixing.ts'
import { type FrameContext, OwnFrames } from './own-frames.ts'
import { OwnMoves } from './own-moves.ts'
import { Scaler } from './scaler.ts'
import { broadcast } from './strategies/broadcast.ts'
import { strategyNamed } from './strategies/registry.ts'
import type { RunningStrategy } from './strategies/strategy.ts'

/** What a peer gives to this rule alone. */
export interface SnapshotSettings {
  /** The number of peers above which `broadcast` rounds get longer. It applies if the manifest gives none. */
  readonly stretch: number | undefined
  /** Set in simulations, which check the deltas that only one side of a pairwise exchange applied. */
  readonly keepDeltas: boolean
  /** Whether this peer currently uses only its own transitions, in a run where each peer decides whether to share them. */
  readonly collectsAlone: () => boolean
  /** Called when a partner does not respond or cannot be connected to. */
  readonly unreached: (peer: PeerId) => void
}

interface SnapshotOptions extends RuleContext, SnapshotSettings {
  /** False once a custom training loop has switched to the gossip of changes. */
  readonly wantsFrames: () => boolean
  /** The sorted ids of all live, participating peers, including this one. */
  readonly view: () => readonly PeerId[]
  /** The round number, aligned with the other peers'. */
  readonly epoch: () => number
}

export class SnapshotAveraging implements Rule {
  readonly #context: SnapshotOptions & FrameContext
  readonly #frames: OwnFrames
  /** Null before `start`, and if the strategy has no rounds. */
  strategy: RunningStrategy | null = null
  takeIn: Rule['takeIn']
  readonly #clip: SelfCentredClip | null
  readonly #consensus: Consensus
  readonly #scaler: Scaler
  readonly #mixing: Mixing

  constructor(options: SnapshotOptions) {
    const { run, compute, learner, emit } = options
    const { strategy, codec: name, robust, outer = NO_OUTER_STEP, period, periodTarget = null } = run.manifest.averaging
    const { slices, moments = [] } = learner.describe()
    const codecModel: CodecModel = { run: run.id, slices: slices.map(({ length }) => length), moments }
    const codec = codecNamed(name, codecModel)
    const frameBytes = encodedFrameBytes(payloadBytes(codec, run.parameterCount), run.normaliserSizes)
    // Clipping, outer momentum and `broadcast` need to know how far this peer's own updates move it.
    const needsMoves = robust !== 'none' || !isPlainAveraging(outer) || strategy === broadcast.name
    const moves = new OwnMoves(compute, needsMoves)
    this.#context = { ...options, codec, codecModel, frameBytes, moves }
    this.#clip = robust === 'none' ? null : new SelfCentredClip((id) => this.#distrust(id), this.#laggards())
    this.#consensus = new Consensus({
      // `program` marks a custom training loop, for which the distance between replicas that harms learning is unknown.
      levels: run.manifest.program ? null : consensusLevels(run.manifest.algorithm.id),
      period,
      target: periodTarget,
      bounds: { least: 1, most: Math.max(period, MOST_AUTO_PERIOD_UPDATES) },
      onDanger: (relative) => emit(farApart(relative)),
    })
    this.#frames = new OwnFrames(this.#context)
    this.#scaler = new Scaler({ ...options, manifest: run.manifest, consensus: this.#consensus })
    this.#mixing = new Mixing({ ...this.#context, consensus: this.#consensus, scaler: this.#scaler, peers: () => options.view().length })
  }

  /** Subscribes to the topics and serves the protocols that the strategy needs. */
  start(gate: Gate): void {
    const frames = new FrameGate({ ...this.#context, ownNorm: () => this.#frames.norm }, gate)
    const { run, beside, view, epoch, onFailure } = this.#context
    const { averaging } = run.manifest
    this.strategy = strategyNamed(averaging.strategy).start({
      ...this.#context,
      clip: this.#clip ?? NO_CLIP,
      robust: robustRule(averaging.robust),
      rule: averaging.partner,
      // The other members of this peer's gradient-averaging group (`beside`) need no snapshots.
      isMate: (id) => beside()?.otherMembers().includes(id) === true,
      partner: () => this.#partner(),
      ownFrame: (round = epoch()) => this.#frames.take(round),
      receive: (sender, bytes) => frames.receive(sender, bytes),
      expects: (sender, frameBytes) => frames.expects(sender, frameBytes),
      verify: (sender, bytes, how) => frames.verify(sender, bytes, how),
      apply: (delta, own, mixed, within) => {
        if (own.moved !== null) this.#consensus.moved(own.moved / own.norm)
        return this.#mixing.apply(delta, own, mixed, within)
      },
    })
    this.takeIn = this.strategy?.takeIn?.bind(this.strategy)
    if (this.strategy !== null) this.#scaler.begin(view().length).catch(onFailure)
  }

  /** Records the parameters from which this peer starts to train. */
  begin(parameters: Float32Array): void {
    this.#context.moves.begin(parameters)
  }

  pace(): ReturnType<Rule['pace']> {
    const { run, view, minPeriodMs, stretch } = this.#context
    const broadcasts = run.manifest.averaging.strategy === broadcast.name
    const fromPeers = run.manifest.averaging.stretch ?? (broadcasts ? stretch : undefined)
    const patienceMs = run.manifest.program && broadcasts ? PROGRAM_ROUND_MS : undefined
    return {
      updates: this.#scaler.period,
      leastMs: minPeriodMs,
      patienceMs,
      stretch: fromPeers ? Math.max(1, view().length / fromPeers) : 1,
    }
  }

  round(options: RoundOptions): Promise<void> {
    this.#mixing.periodEnded()
    return this.strategy!.round(options)
  }

  skip(reason: Parameters<Rule['skip']>[0]): Promise<void> | undefined {
    if (reason === 'grouped') this.#mixing.periodEnded()
    return reason === 'alone' ? this.#scaler.mixed([]) : undefined
  }

  counters(): Readonly<Record<string, number>> {
    return { ...this.strategy?.counters(), clipped: this.#clip?.clipped ?? 0, period: this.#scaler.period }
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
    const { run, network, random } = this.#context
    const rule = pairRuleNamed(run.manifest.averaging.partner)
    const view = this.#context.view()
    const context = { self: network.id, view, run: run.id, epoch: this.#context.epoch(), random }
    const id = partnerBy(rule, context)
    return id === null ? null : { id, mutual: isMutual(rule, context) }
  }

  #distrust(id: PeerId): void {
    const { remotes, clock } = this.#context
    const remote = remotes.get(id)
    if (remote !== undefined && this.#context.isGuest(id)) remotes.refuse(remote, 'far', clock.now())
  }
}

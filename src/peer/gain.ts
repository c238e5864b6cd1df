/**
 * A swarm's gain: its steps per second, divided by those that its fastest peer would make alone. `status`, the dashboard and the summary
 * all get that figure from here.
 *
 * A swarm can slow its peers, for example if they share cores or a simulator's server. So a gain is claimed only if some peer's speed was
 * measured while no other peer trained (speed-alone.ts), or follows from a slow environment step or a limit on the steps per second.
 */
import type { Gain } from '../observe/events.ts'
import type { PeerSpeed } from '../ports/group.ts'
import type { PeerId } from '../ports/network.ts'
import type { RunLedger } from './ledger/ledger.ts'
import type { PeerContext } from './membership/context.ts'
import { PACE_FADING } from './membership/limits.ts'
import { speedOf } from './membership/totals.ts'
import { SpeedAlone } from './speed-alone.ts'

/** An environment step of this many milliseconds decides a peer's speed. Faster steps are timed too roughly, and other work counts too. */
const DECIDING_STEP_MS = 2

/** Added peers have helped if each brought at least this fraction of what each earlier peer made. */
const LEAST_HELP = 0.25

/** The gain with a number of peers is remembered once that number has held for this many `stats` events, because speeds settle slowly. */
const SETTLED_TICKS = 3

/** `measuredAlone` is the highest speed of any peer while no other trained. Null with one peer, or without that speed. */
export function gainOf(speeds: readonly PeerSpeed[], measuredAlone: number | null): Gain | null {
  if (speeds.length < 2 || measuredAlone === null) return null
  const aloneStepsPerSecond = Math.max(measuredAlone, ...speeds.map(({ now, withoutWaits = now }) => withoutWaits))
  return { peers: speeds.length, factor: speeds.reduce((sum, { now }) => sum + now, 0) / aloneStepsPerSecond, aloneStepsPerSecond }
}

/** Whether the peers that were added since the gain was `before` have raised it enough to expect more from another. */
export function haveHelped(now: Pick<Gain, 'peers' | 'factor'>, before: Pick<Gain, 'peers' | 'factor'>): boolean {
  return (now.factor - before.factor) / (now.peers - before.peers) >= (LEAST_HELP * before.factor) / before.peers
}

/** This peer's present speed, as decaying sums of steps and time. The other peers' speeds are estimated alike from their heartbeats. */
class OwnSpeed {
  /** The number of readings since the sums last started again. */
  readings = 0
  #last: { readonly atMs: number; readonly steps: number; readonly others: number } | null = null
  #steps = 0
  #ms = 0

  /** Null until there are two readings. */
  get stepsPerSecond(): number | null {
    return this.#ms === 0 ? null : (1_000 * this.#steps) / this.#ms
  }

  /** The sums start again when the number of `others` changes, because other peers may change this one's speed. */
  read(steps: number, others: number, atMs: number): void {
    const last = this.#last
    if (last?.others === others) {
      this.#steps = PACE_FADING * this.#steps + steps - last.steps
      this.#ms = PACE_FADING * this.#ms + atMs - last.atMs
      this.readings++
    } else this.forget()
    this.#last = { atMs, steps, others }
  }

  forget(): void {
    this.#last = null
    this.#steps = this.#ms = this.readings = 0
  }
}

export class GainMeter {
  readonly #context: PeerContext
  readonly #ofMember: (peer: PeerId) => PeerSpeed | undefined
  readonly #ledger: Pick<RunLedger, 'aloneStepsPerSecond'>
  readonly #ownSpeed = new OwnSpeed()
  readonly #speedAlone = new SpeedAlone()
  /** For each number of peers, the last factor of the gain after the speeds had settled. */
  readonly #factorByPeers = new Map([[1, 1]])
  /** The sum of `aloneStepsPerSecond` over the ticks at which a gain was known. */
  readonly #aloneSum = { stepsPerSecond: 0, ticks: 0 }

  /** `ofMember` gives the speed of a peer that is in a group with this one. */
  constructor(context: PeerContext, ofMember: (peer: PeerId) => PeerSpeed | undefined, ledger: Pick<RunLedger, 'aloneStepsPerSecond'>) {
    this.#context = context
    this.#ledger = ledger
    this.#ofMember = ofMember
  }

  /** Starts to measure this peer's speed alone. The returned function stops that. */
  watch(): () => void {
    const { learner, remotes, clock } = this.#context
    return learner.onProgress((progress) => this.#speedAlone.report(progress, remotes.partnerCount === 0, clock.now()))
  }

  /** Call this at each `stats` event. It updates this peer's speed, and remembers the gain for `hasLastHelped` and `meanAlone`. */
  tick(): void {
    const { learner, clock, remotes } = this.#context
    const { steps, holding: isPaused } = learner.progress()
    if (isPaused) this.#ownSpeed.forget()
    else this.#ownSpeed.read(steps, remotes.partnerCount, clock.now())
    const gain = this.now()
    if (gain === null) return
    this.#aloneSum.stepsPerSecond += gain.aloneStepsPerSecond
    this.#aloneSum.ticks++
    if (this.#ownSpeed.readings >= SETTLED_TICKS) this.#factorByPeers.set(gain.peers, gain.factor)
  }

  /** The present gain of all peers that train, or only of those `among` them. */
  now(among?: readonly PeerId[]): Gain | null {
    const speeds: PeerSpeed[] = []
    for (const [id, stepsPerSecond] of this.#speedsByPeer()) {
      if (among !== undefined && !among.includes(id)) continue
      // A group also knows how fast each member would be if it did not wait for the others.
      const inGroup = this.#ofMember(id)
      if (inGroup !== undefined) speeds.push(inGroup)
      else if (stepsPerSecond) speeds.push({ now: stepsPerSecond })
    }
    return gainOf(speeds, this.measuredAlone ?? this.#plannedAlone)
  }

  /** Whether the peers that came last have raised the gain. False if the gain is not known. */
  get hasLastHelped(): boolean {
    const gain = this.now()
    if (gain === null) return false
    const peersBefore = Math.max(...[...this.#factorByPeers.keys()].filter((peers) => peers < gain.peers))
    return haveHelped(gain, { peers: peersBefore, factor: this.#factorByPeers.get(peersBefore)! })
  }

  /** The speed that this process has made while no other peer trained. */
  get ownAlone(): number | null {
    return this.#speedAlone.stepsPerSecond
  }

  /** The highest speed that this or a trusted peer has made while no other trained. */
  get measuredAlone(): number | null {
    return Math.max(this.ownAlone ?? 0, this.#ledger.aloneStepsPerSecond ?? 0) || null
  }

  /** The mean of the gain's `aloneStepsPerSecond` while this process has seen several peers train. Null if it never claimed a gain. */
  get meanAlone(): number | null {
    const { stepsPerSecond, ticks } = this.#aloneSum
    return ticks === 0 ? null : stepsPerSecond / ticks
  }

  /** The speed that follows from this peer's limit on steps, or from the step that it timed before training, if either decides it. */
  get #plannedAlone(): number | null {
    const { group, machine } = this.#context.learner.describe()
    if (!group?.expectedMs) return null
    const isKnown = group.expectedMs === group.throttledMs || (machine?.step?.stepMs ?? 0) >= DECIDING_STEP_MS
    return isKnown ? (1_000 * group.steps) / group.expectedMs : null
  }

  /** The steps per second of this peer, and of each other one that is neither paused nor muted. A speed is null until it is known. */
  #speedsByPeer(): Map<PeerId, number | null> {
    const { network, remotes, clock } = this.#context
    const speeds = new Map([[network.id, this.#ownSpeed.stepsPerSecond]])
    for (const remote of remotes.partners())
      if (!remote.heartbeat?.holding && !remotes.isMuted(remote, clock.now())) speeds.set(remote.id, speedOf(remote))
    return speeds
  }
}

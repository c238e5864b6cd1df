/** Emits the `stats` event, with this peer's training progress, every STATS_PERIOD_MS. */
import { infoMetrics } from '../envs/contract/infos/metrics.ts'
import type { SwarmTotals } from '../observe/events.ts'
import type { GainMeter } from './gain.ts'
import { STATS_PERIOD_MS } from './limits.ts'
import type { PeerContext } from './membership/context.ts'
import { roundedRate, swarmSpeed } from './membership/totals.ts'
import { type Interval, steadyIntervals, steadySpeed } from './steady-speed.ts'

interface StatsOptions extends PeerContext {
  /** The number of other live peers that train and average. */
  readonly peers: () => number
  /** The steps of all peers, from the ledger. */
  readonly allSteps: () => number
  readonly isPaused: () => boolean
  readonly gain: Pick<GainMeter, 'tick'>
  /** How far the peers' weights are apart, or null if that is unknown. */
  readonly consensusDistance: () => number | null
}

export class Stats {
  readonly #options: StatsOptions
  /** The last event at which the step count had risen: its time, the count, the increase (`made`), and the time that the increase took. */
  #last: { readonly atMs: number; readonly steps: number; readonly made: number; readonly tookMs: number } | null = null
  /** The rate of the most recent steps. Null until there have been two events. */
  stepsPerSecond: number | null = null
  /** The rate that is shown to people, which does not jump with each batch of steps. */
  steadyStepsPerSecond: number | null = null
  #intervals: readonly Interval[] = []
  #hasEnded = false

  constructor(options: StatsOptions) {
    this.#options = options
  }

  /** Runs until the peer stops. */
  async run(): Promise<void> {
    const { clock, signal } = this.#options
    while (!signal.aborted) {
      await clock.sleep(STATS_PERIOD_MS, signal).catch(() => undefined)
      if (!signal.aborted) this.tell()
    }
  }

  /** Emits the event now. */
  tell(): void {
    const { learner, clock, network, peers, consensusDistance, emit } = this.#options
    const progress = learner.progress()
    const atMs = clock.now()
    if (this.#options.isPaused()) this.#rest(progress.steps, atMs)
    else this.#measure(progress.steps, atMs)
    this.#options.gain.tick()
    emit({
      event: 'stats',
      steps: progress.steps,
      updates: progress.updates,
      stepsPerSecond: this.stepsPerSecond,
      returnMean: progress.returnMean,
      ...(progress.returnBound && { returnBound: progress.returnBound }),
      ...infoMetrics(progress),
      episodes: progress.episodes,
      peers: peers(),
      consensusDistance: consensusDistance(),
      ...network.counters(),
      swarm: this.swarm(),
    })
  }

  /** Call this when training ends. The speed that is shown then stays, because the final evaluation and the saving are no slowdown. */
  endTraining(): void {
    if (!this.#hasEnded) this.#measure(this.#options.learner.progress().steps, this.#options.clock.now())
    this.#hasEnded = true
  }

  /** The totals of the run's description, without the cost of describing each peer. */
  swarm(): SwarmTotals {
    const { remotes, clock, allSteps } = this.#options
    return { steps: allSteps(), stepsPerSecond: swarmSpeed(this.stepsPerSecond, remotes, clock.now()) }
  }

  #rest(steps: number, atMs: number): void {
    this.#last = { atMs, steps, made: 0, tookMs: 0 }
    this.stepsPerSecond = this.steadyStepsPerSecond = 0
  }

  /**
   * Updates the step rate. Steps can arrive rarely and in large batches, so an interval without new steps lowers the rate gradually instead
   * of zeroing it.
   */
  #measure(steps: number, atMs: number): void {
    const last = this.#last
    if (last === null) {
      this.#last = { atMs, steps, made: 0, tookMs: 0 }
      return
    }
    const sinceMs = atMs - last.atMs
    if (sinceMs <= 0 || (this.#hasEnded && steps === last.steps)) return
    // A run's final event may come just after the previous one and still add a whole batch of steps. Such a short interval is merged with
    // the one before, so that the rate does not spike.
    const isBrief = sinceMs < STATS_PERIOD_MS / 2
    if (isBrief && last.tookMs === 0) return
    const earlier = isBrief ? last : { made: 0, tookMs: 0 }
    const { made, tookMs } = steps === last.steps ? last : { made: earlier.made + steps - last.steps, tookMs: earlier.tookMs + sinceMs }
    this.stepsPerSecond = roundedRate((made / Math.max(tookMs, sinceMs)) * 1_000)
    if (steps !== last.steps) {
      this.#last = { atMs, steps, made, tookMs }
      if (!isBrief) this.#intervals = steadyIntervals(this.#intervals, { made, tookMs })
    }
    if (this.#hasEnded) return
    this.steadyStepsPerSecond = roundedRate(steadySpeed(this.#intervals, steps === last.steps ? sinceMs : 0) ?? this.stepsPerSecond)
  }
}

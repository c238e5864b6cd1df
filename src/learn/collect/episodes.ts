/**
 * Counts one peer's environment steps and training episodes. It keeps the raw returns, lengths and infos of the last 100 episodes (the
 * window), and when their mean first reached the reward threshold. With several agents, an episode is that of their environment, and each
 * agent's row counts as a step. Nothing is allocated per step.
 */

import { InfoTable, lastValuesBytes } from '../../envs/contract/infos/table.ts'
import { type FinalInfo, RunningEpisodes } from '../../envs/contract/running-episodes.ts'
import type { TeamStep } from '../../envs/contract/types.ts'
import type { Bound, EpisodeInfo, TrainingInfo } from '../../ports/info.ts'
import type { Progress } from '../../ports/learner.ts'
import type { LearnerState } from '../../ports/replica.ts'
import { requireLength } from '../../util/shapes.ts'
import { ABSURD_RETURN_RATIO, ABSURD_THRESHOLD_RATIO, EPISODE_WINDOW, MAX_ABSURD_RETURNS } from '../limits.ts'
import { numberField, restoreFields, type StateFields, saveFields } from '../state.ts'
import { boundOf, OVERDUE, overdueReturns, type Running } from './overdue.ts'
import { type EpisodeSigns, Signs } from './signs.ts'

/**
 * Each shard (a thread of the peer) reports at most this many times EPISODE_WINDOW / shards episodes per rollout. Further episodes would
 * rarely stay among the last 100, and would cost the first shard time.
 */
const LOGGED_SHARES = 4

/** `at` is the number of steps that the shard had made of its rollout when the episode ended. */
type Logged = readonly [at: number, episodeReturn: number, length: number, info: EpisodeInfo | undefined]

/** One shard's steps and episodes in one rollout. */
export interface EpisodeLog {
  readonly steps: number
  readonly signs: EpisodeSigns
  readonly last: readonly Logged[]
  /** The running episodes that have lasted at least `OVERDUE.leastSteps` steps (overdue.ts). */
  readonly running: readonly Running[]
}

export class Episodes {
  /** The number of environment steps recorded. */
  steps = 0
  /** The number of episodes that have finished. */
  finished = 0
  /**
   * The step count and the mean return when the mean of the last 100 episodes, without outliers (see `soundMean`), first reached the
   * threshold. Null until then.
   */
  solved: Progress['solved'] = null
  /** True in self-play, whose returns say nothing about progress. Only `recordFinished` then adds episodes to the window. */
  isSelfPlay = false
  readonly signs = new Signs()
  readonly #threshold: number | null
  readonly #counted: Uint8Array | null
  readonly #running: RunningEpisodes
  /** The long-running episodes of the other shards, from their `EpisodeLog.running`. */
  #runningElsewhere: readonly Running[] = []
  /** The step count at which the returns of very long, unfinished episodes (overdue.ts) are next compared with the threshold. */
  #overdueCheckAt = 0
  readonly #lastReturns = new Float64Array(EPISODE_WINDOW)
  readonly #lastLengths = new Float64Array(EPISODE_WINDOW)
  /** The infos of the last 100 episodes. Null until an episode ends with an info. */
  #lastInfos: InfoTable | null = null

  /** The number of episodes that have entered the window so far. */
  #recorded = 0
  #lowest = Number.POSITIVE_INFINITY
  /** Episodes that began at or before this count of `#ownSteps` do not enter the window. */
  #freshFrom = Number.NEGATIVE_INFINITY
  /** The part of `steps` that other shards have made since this learner was built. */
  #pooledSteps = 0
  /** The number of calls of `restart` so far, and the argument of the last call. */
  #restarts = { count: 0, length: 0 }
  /**
   * If the peer has several shards: the episodes that this shard has finished since its step count was `from`. They enter the mean return
   * only in `pool`, together with those of the other shards.
   */
  #log: { readonly from: number; readonly episodes: Logged[] } | null = null

  /**
   * `environments` is the number of rows. With a null `threshold`, the task is never solved. `counted` [rows] has a 1 for each row whose
   * episodes enter the means; null means all rows.
   */
  constructor(environments: number, threshold: number | null, counted: Uint8Array | null = null) {
    this.#threshold = threshold
    this.#counted = counted
    this.#running = new RunningEpisodes(environments, (row, episodeReturn, length, info) => {
      this.#count(episodeReturn, length)
      if (!this.#isScored(row, length)) return
      if (this.#log === null) this.#enter(episodeReturn, length, info)
      else this.#log.episodes.push([this.#ownSteps - this.#log.from, episodeReturn, length, info])
    })
  }

  /** Mean raw return over the last 100 finished episodes, fewer at the start; null before the first and when it is not finite. */
  get returnMean(): number | null {
    return this.#mean(this.#lastReturns)
  }

  /**
   * The training return that the user sees. It is `returnMean`, but also counts unfinished episodes that have run far longer than all
   * recent ones (overdue.ts), with their return so far.
   */
  get reported(): Pick<Progress, 'returnMean' | 'returnBound'> {
    const [{ returnMean }, overdue] = [this, this.#overdue()]
    if (returnMean === null || overdue.length === 0) return { returnMean }
    return withOverdue(returnMean, Math.min(this.#recorded, EPISODE_WINDOW), overdue)
  }

  /** The mean length, in steps, of the last 100 finished episodes. */
  get lengthMean(): number | null {
    return this.#mean(this.#lastLengths)
  }

  /** The number of returns in the window, and their sample standard deviation. */
  get window(): { readonly count: number; readonly std: number } {
    const [returns, mean] = [this.#lastReturns.subarray(0, this.#recorded), this.returnMean ?? 0]
    const squares = returns.reduce((sum, each) => sum + (each - mean) * (each - mean), 0)
    return { count: returns.length, std: Math.sqrt(squares / Math.max(1, returns.length - 1)) }
  }

  get recent(): { readonly returns: Float64Array; readonly successes?: Float64Array; readonly recorded: number } {
    return {
      returns: this.#lastReturns.slice(),
      ...(this.#lastInfos && { successes: this.#lastInfos.eachSuccess() }),
      recorded: this.#recorded,
    }
  }

  /** The share of the window's episodes whose return is the lowest ever seen. 0 before the first episode. */
  get shareOfLowest(): number {
    const returns = this.#lastReturns.subarray(0, this.#recorded)
    return returns.reduce((sum, each) => sum + Number(each === this.#lowest), 0) / Math.max(1, returns.length)
  }

  /** The metrics from `info` over the last 100 finished episodes. */
  get infos(): TrainingInfo {
    if (this.#lastInfos === null) return {}
    const { sum, count } = this.#lastInfos.successes()
    const unreported = Math.min(this.#recorded, EPISODE_WINDOW) - count
    return { ...this.#lastInfos.means(), ...(count === 0 ? {} : { successes: { count: sum, unreported } }) }
  }

  /** Records one step of all environments. Each array has one element per row. */
  record(rewards: Float32Array, terminated: Uint8Array, truncated: Uint8Array, team?: TeamStep, finalInfo?: FinalInfo): void {
    const rows = this.#running.returns.length
    requireLength('rewards', rewards, rows)
    requireLength('terminated', terminated, rows)
    requireLength('truncated', truncated, rows)
    this.recordFrom(0, rewards, terminated, truncated, team, finalInfo)
  }

  /** Records one step for `rewards.length` rows, starting at row `first`. */
  recordFrom(
    first: number,
    rewards: Float32Array,
    terminated: Uint8Array,
    truncated: Uint8Array,
    team?: TeamStep,
    finalInfo?: FinalInfo,
  ): void {
    this.steps += rewards.length
    this.#running.add(rewards, terminated, truncated, team, finalInfo, first)
    if (this.steps < this.#overdueCheckAt) return
    this.#overdueCheckAt = this.steps + OVERDUE.leastSteps
    if (this.#overdue().length > 0) this.#checkSolved()
  }

  /** Discards the running episodes of `count` rows starting at `first`, because their environments were reset. */
  forget(first: number, count: number): void {
    this.#running.forget(first, count)
  }

  /** Empties the window, because the policy has been replaced. */
  clear(): void {
    this.#recorded = 0
    this.#lastInfos = null
    this.#runningElsewhere = []
  }

  /**
   * Forgets the last 100 episodes. The mean return also leaves out every episode that has already begun, or that begins within its
   * environment's next `length` steps.
   */
  restart(length: number): void {
    this.clear()
    this.#freshFrom = this.#ownSteps + length * this.#running.returns.length
    this.#restarts = { count: this.#restarts.count + 1, length }
  }

  /** Makes this object log its training episodes for `takeLog`. They then enter the mean return only through `pool`. */
  keepLog(): void {
    this.#log = { from: this.#ownSteps, episodes: [] }
  }

  /** Returns what this shard, one of `shards`, has recorded since the last call. */
  takeLog(shards: number): EpisodeLog {
    const log = { ...this.peekLog(shards), signs: this.signs.take() }
    this.keepLog()
    return log
  }

  /** Returns the same as `takeLog`, without emptying the log. */
  peekLog(shards: number): EpisodeLog {
    const { from, episodes } = this.#log!
    const last = episodes.slice(-Math.ceil(EPISODE_WINDOW * Math.min(1, LOGGED_SHARES / shards)))
    return { steps: this.#ownSteps - from, signs: this.signs.peek(), last, running: this.#longRunning() }
  }

  /**
   * A copy that includes the episodes of all shards' unfinished rollouts. The copy is only for progress reports, because the returns by
   * which PPO adapts must not depend on timing.
   */
  preview(others: readonly EpisodeLog[]): Episodes {
    const copy = new Episodes(0, null)
    const state = saveFields((fields) => this.state(fields))
    restoreFields(state, (fields) => copy.state(fields))
    copy.signs.atBounds = this.signs.atBounds
    const own = this.peekLog(others.length + 1)
    copy.pool(own, others)
    copy.#runningElsewhere = [...copy.#runningElsewhere, ...own.running]
    return copy
  }

  /** Counts the other shards' rollouts, and adds all shards' episodes to the window in the order in which they ended. */
  pool(own: EpisodeLog, others: readonly EpisodeLog[]): void {
    this.signs.add(own.signs)
    this.#runningElsewhere = others.flatMap(({ running }) => running)
    for (const { steps, signs } of others) {
      this.steps += steps
      this.#pooledSteps += steps
      this.finished += signs.episodes
      this.signs.add(signs)
    }
    const all = [own, ...others].flatMap(({ steps, last }) => last.map((episode) => ({ when: episode[0] / steps, episode })))
    for (const { episode } of all.sort((a, b) => a.when - b.when)) this.#enter(episode[1], episode[2], episode[3])
  }

  /**
   * Saves or restores what the other shards need from the first shard: the last 100 returns, by which PPO adapts, and the calls of
   * `restart`.
   */
  windowState(fields: StateFields): void {
    fields.array('returns', this.#lastReturns)
    fields.numbers(
      'window',
      () => [this.#recorded, this.#lowest, this.#restarts.count, this.#restarts.length],
      ([recorded, lowest, count, length]) => {
        if (count !== this.#restarts.count) this.restart(length!)
        this.#restarts.count = count!
        this.#recorded = recorded!
        this.#lowest = lowest!
      },
    )
  }

  /** Saves or restores the counters and the window. `runningState` covers the episodes in progress. */
  state(fields: StateFields): void {
    fields.array('returns', this.#lastReturns)
    fields.array('lengths', this.#lastLengths)
    if (fields.restoring) this.#lastInfos = fields.has('infos', lastValuesBytes(EPISODE_WINDOW)) ? new InfoTable(EPISODE_WINDOW) : null
    if (this.#lastInfos !== null) {
      const { bytes, sums } = this.#lastInfos
      fields.array('infos', bytes)
      if (!fields.restoring || fields.has('infoSums', sums.length)) fields.array('infoSums', sums)
    }
    fields.numbers(
      'counters',
      () => [this.steps, this.finished, this.#recorded, this.solved?.steps ?? -1, this.solved?.returnMean ?? 0],
      ([steps, finished, recorded, solvedSteps, returnMean]) => {
        this.steps = steps!
        this.#overdueCheckAt = 0
        if (this.#log !== null) this.keepLog()
        this.finished = finished!
        this.#recorded = recorded!
        // A run may be continued with a higher threshold than the one that it reached.
        const isSolved = solvedSteps !== -1 && returnMean! >= (this.#threshold ?? Number.NEGATIVE_INFINITY)
        this.solved = isSolved ? { steps: solvedSteps!, returnMean: returnMean! } : null
      },
    )
  }

  /** Saves or restores the lowest return, which `shareOfLowest` needs in addition to `state`. */
  lowestState(fields: StateFields): void {
    this.#lowest = numberField(fields, 'lowest', this.#lowest)
  }

  /** Saves or restores the returns and lengths of the episodes in progress. */
  runningState(fields: StateFields): void {
    const { returns, lengths, missed } = this.#running
    fields.array('running', returns)
    fields.array('elapsed', lengths)
    if (fields.restoring) missed.fill(0)
    if (fields.restoring ? fields.has('missed') : missed.some((steps) => steps > 0)) fields.array('missed', missed)
    if (fields.restoring ? fields.has('sinceRestart') : lengths.some((length) => !this.#beganAfterRestart(length)))
      this.#freshFrom = this.#ownSteps - numberField(fields, 'sinceRestart', this.#ownSteps - this.#freshFrom)
  }

  /** Adds an episode that was played elsewhere to the window. */
  recordFinished(episodeReturn: number, length: number, info?: EpisodeInfo): void {
    this.#count(episodeReturn, length)
    if (this.#beganAfterRestart(length)) this.#enter(episodeReturn, length, info)
  }

  get #ownSteps(): number {
    return this.steps - this.#pooledSteps
  }

  #beganAfterRestart(length: number): boolean {
    return this.#ownSteps - length * this.#running.returns.length > this.#freshFrom
  }

  #isScored(row: number, length: number): boolean {
    return !this.isSelfPlay && (this.#counted === null || this.#counted[row] === 1) && this.#beganAfterRestart(length)
  }

  #longRunning(): Running[] {
    const running: Running[] = []
    this.#running.eachFrom(OVERDUE.leastSteps, (row, returnSoFar, length) => {
      if (this.#isScored(row, length) && Number.isFinite(returnSoFar)) running.push([returnSoFar, length])
    })
    return running
  }

  #overdue(): number[] {
    return overdueReturns([...this.#longRunning(), ...this.#runningElsewhere], this.#lastLengths.subarray(0, this.#recorded))
  }

  #enter(episodeReturn: number, length: number, info: EpisodeInfo | undefined): void {
    const slot = this.#recorded++ % EPISODE_WINDOW
    this.#lastReturns[slot] = episodeReturn
    this.#lowest = Math.min(this.#lowest, episodeReturn)
    this.#lastLengths[slot] = length
    if (info !== undefined) this.#lastInfos ??= new InfoTable(EPISODE_WINDOW)
    this.#lastInfos?.set(slot, info)
    if (this.solved !== null || this.#threshold === null || this.#recorded < EPISODE_WINDOW) return
    if ((this.returnMean ?? Number.NEGATIVE_INFINITY) >= this.#threshold) this.#checkSolved()
  }

  /**
   * Sets `solved` if the mean return has reached the threshold. If episodes no longer end, there may never be 100 returns. The missing
   * returns then count as equal to the lowest recorded one.
   */
  #checkSolved(): void {
    if (this.solved !== null || this.#threshold === null) return
    const ended = soundMean(
      this.#lastReturns.slice().fill(Math.min(...this.#lastReturns.subarray(0, this.#recorded)), this.#recorded),
      this.#threshold,
    )
    const { returnMean, returnBound } = withOverdue(ended, EPISODE_WINDOW, this.#overdue())
    if (returnMean >= this.#threshold) this.solved = { steps: this.steps, returnMean, ...(returnBound && { returnBound }) }
  }

  #count(episodeReturn: number, length: number): void {
    this.finished++
    this.signs.noteEpisode(episodeReturn, length)
  }

  #mean(values: Float64Array): number | null {
    const count = Math.min(this.#recorded, EPISODE_WINDOW)
    if (count === 0) return null
    let sum = 0
    for (let i = 0; i < count; i++) sum += values[i]!
    return Number.isFinite(sum) ? sum / count : null
  }
}

/** The mean return over `count` finished episodes, whose mean is `ended`, and the unfinished episodes with the returns `overdue`. */
function withOverdue(ended: number, count: number, overdue: readonly number[]): { returnMean: number; returnBound?: Bound } {
  const returnBound = boundOf(overdue)
  const excess = overdue.reduce((sum, each) => sum + each - ended, 0)
  return { returnMean: ended + excess / (count + overdue.length), ...(returnBound && { returnBound }) }
}

/**
 * The mean of `returns` without outliers. Up to MAX_ABSURD_RETURNS returns are dropped if they are many times larger in magnitude than all
 * others. More are dropped, up to half, if they also dwarf `threshold`.
 */
function soundMean(returns: Float64Array, threshold: number | null): number {
  const sizes = returns.map(Math.abs).sort().reverse()
  const isAbsurd = (count: number): boolean => {
    const [least, next] = [sizes[count - 1]!, sizes[count]!]
    if (count <= MAX_ABSURD_RETURNS && least > ABSURD_RETURN_RATIO * next) return true
    return threshold !== null && least > ABSURD_THRESHOLD_RATIO * Math.max(next, Math.abs(threshold))
  }
  let absurd = sizes.length / 2
  while (absurd > 0 && !isAbsurd(absurd)) absurd--
  const most = sizes[absurd]!
  let sum = 0
  for (const each of returns) if (Math.abs(each) <= most) sum += each
  return sum / (returns.length - absurd)
}

/**
 * The mean return of a saved learner's last episodes, without the outliers that a single huge reward causes. Null until the window is full.
 */
export function savedReturnMean(state: LearnerState, threshold: number | null): number | null {
  const returns = savedReturns(state)
  return returns && soundMean(returns, threshold)
}

/** The returns of a saved learner's last episodes. Null until the window is full. */
export function savedReturns(state: LearnerState): Float64Array | null {
  const { 'episodes/counters': [, , recorded = 0] = [], 'episodes/returns': returns } = state
  return returns === undefined || recorded < returns.length ? null : Float64Array.from(returns)
}

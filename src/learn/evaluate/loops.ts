/**
 * Finds episodes in which a greedy policy is stuck: observations and rewards stand still, or repeat in a short cycle. From outside, a
 * process that really waits looks the same until its wait ends. So the first loops of an evaluation are followed far longer than the
 * others, and every wait that has ended lengthens the patience.
 */

/** Episodes are watched from this step on, so that short ones cost nothing. */
export const WATCHED_FROM_STEP = 100

/** The longest cycle that is found, in steps. */
export const LONGEST_CYCLE = 16

/** The steps in a loop after which an episode counts as stuck, unless the environment is known to wait. */
const LEAST_LOOP_STEPS = 2_000

/** The steps for which the first loops are followed: more than a day of one-second steps. */
const FOLLOWED_LOOP_STEPS = 90_000

/** How many different loops an evaluation follows that long. */
const FOLLOWED_LOOPS = 3

/** A loop is stuck once it has lasted `patience` times the longest wait. A cut before `doubt` times that wait was too early. */
const WAITS = { patience: 20, doubt: 5 }

/** What an evaluator has seen of its environment's waits, in all its evaluations. */
export interface Waits {
  /** The steps of the longest loop that has ended by itself. */
  longest: number
}

/** `doubtful` is a loop that would count as stuck, and is followed further. It is reported once for each loop. */
export type LoopState = 'moves' | 'doubtful' | 'stuck'

interface Watched {
  /** The hashes of the last steps, as a ring. */
  readonly recent: Int32Array
  /** For each length of a cycle, the steps in a row that have equalled the step one cycle earlier. */
  readonly runs: Int32Array
  steps: number
  looped: number
  isFollowed: boolean
}

export class Loops {
  readonly #waits: Waits
  readonly #watched = new Map<number, Watched>()
  readonly #followed = new Set<number>()
  #shortestCut = Number.POSITIVE_INFINITY

  constructor(waits: Waits) {
    this.#waits = waits
  }

  /** Whether a wait has been seen since, beside which an episode was cut too early. */
  get wasHasty(): boolean {
    return this.#shortestCut < WAITS.doubt * this.#waits.longest
  }

  /** Records a step of `episode`. `hash` stands for its observation and its reward. Unless it `mayEnd` early, it is only watched. */
  add(episode: number, hash: number, mayEnd: boolean): LoopState {
    const own = this.#watch(episode)
    let looped = 0
    for (let cycle = 1; cycle <= Math.min(LONGEST_CYCLE, own.steps); cycle++) {
      own.runs[cycle] = own.recent[(own.steps - cycle) % LONGEST_CYCLE] === hash ? own.runs[cycle]! + 1 : 0
      looped = Math.max(looped, own.runs[cycle]!)
    }
    own.recent[own.steps++ % LONGEST_CYCLE] = hash
    if (looped <= own.looped) this.#waited(own)
    own.looped = looped
    const patience = Math.max(own.isFollowed ? FOLLOWED_LOOP_STEPS : LEAST_LOOP_STEPS, WAITS.patience * this.#waits.longest)
    if (looped < patience || !mayEnd) return 'moves'
    const loop = Math.min(...own.recent)
    if (!own.isFollowed && this.#followed.size < FOLLOWED_LOOPS && !this.#followed.has(loop)) {
      this.#followed.add(loop)
      own.isFollowed = true
      return 'doubtful'
    }
    this.#shortestCut = Math.min(this.#shortestCut, looped)
    this.#watched.delete(episode)
    return 'stuck'
  }

  /** The steps for which `episode` has been in its present loop. */
  stepsOf(episode: number): number {
    return this.#watched.get(episode)?.looped ?? 0
  }

  /** Records that `episode` has ended by itself. */
  ended(episode: number): void {
    const own = this.#watched.get(episode)
    if (own !== undefined) this.#waited(own)
    this.#watched.delete(episode)
  }

  #waited(own: Watched): void {
    this.#waits.longest = Math.max(this.#waits.longest, own.looped)
    own.isFollowed = false
  }

  #watch(episode: number): Watched {
    if (!this.#watched.has(episode)) {
      const [recent, runs] = [new Int32Array(LONGEST_CYCLE), new Int32Array(LONGEST_CYCLE + 1)]
      this.#watched.set(episode, { recent, runs, steps: 0, looped: 0, isFollowed: false })
    }
    return this.#watched.get(episode)!
  }
}

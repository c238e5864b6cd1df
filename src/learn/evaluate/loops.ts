/**
 * Finds episodes in which a greedy policy is stuck: observations and rewards stand still, or repeat in a short cycle. From outside, a
 * process that really waits looks the same until its wait ends. So the first loops of an evaluation are followed far longer than the
 * others, and every wait that has ended lengthens the patience. A loop that earns is never stuck, because it may be the best behaviour.
 */
import { hashed } from '../../envs/rehearsal/repeats.ts'

/** Episodes are watched from this step on, so that short ones cost nothing. */
export const WATCHED_FROM_STEP = 100

/** The longest cycle that is found, in steps. */
const LONGEST_CYCLE = 16

/** The rewards of a cycle cancel if their sum is below this share of their sizes, which float32 cannot resolve. */
const ROUNDING = 1e-6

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
  /** The hashes and the rewards of the last steps, as rings. */
  readonly recent: Int32Array
  readonly rewards: Float64Array
  /** For each length of a cycle, the steps in a row that have equalled the step one cycle earlier. */
  readonly runs: Int32Array
  steps: number
  /** The steps of the present loop, and the sum of the rewards in one of its cycles. */
  looped: number
  net: number
  isFollowed: boolean
}

export class Loops {
  readonly #waits: Waits
  readonly #hasLimit: boolean
  readonly #watched = new Map<number, Watched>()
  readonly #followed = new Set<number>()
  #shortestCut = Number.POSITIVE_INFINITY

  /** A caller that `hasLimit` on the steps compares returns up to that limit, so a loop that costs must not end before it either. */
  constructor(waits: Waits, hasLimit: boolean) {
    this.#waits = waits
    this.#hasLimit = hasLimit
  }

  /** Whether a wait has been seen since, beside which an episode was cut too early. */
  get wasHasty(): boolean {
    return this.#shortestCut < WAITS.doubt * this.#waits.longest
  }

  /** Records a step of `episode`. `seen` is a hash of its observation. */
  add(episode: number, seen: number, reward: number): LoopState {
    const own = this.#watch(episode)
    const hash = hashed(seen, new Int32Array(Float32Array.of(reward).buffer), 0, 1)
    let [looped, net, sum, size] = [0, 0, 0, 0]
    for (let cycle = 1; cycle <= Math.min(LONGEST_CYCLE, own.steps); cycle++) {
      const at = (own.steps - cycle) % LONGEST_CYCLE
      own.runs[cycle] = own.recent[at] === hash ? own.runs[cycle]! + 1 : 0
      sum += own.rewards[at]!
      size += Math.abs(own.rewards[at]!)
      if (own.runs[cycle]! > looped) [looped, net] = [own.runs[cycle]!, Math.abs(sum) > ROUNDING * size ? sum : 0]
    }
    own.rewards[own.steps % LONGEST_CYCLE] = reward
    own.recent[own.steps++ % LONGEST_CYCLE] = hash
    if (looped <= own.looped) this.#waited(own)
    Object.assign(own, { looped, net })
    if (net > 0 || (net < 0 && this.#hasLimit)) return 'moves'
    const patience = Math.max(own.isFollowed ? FOLLOWED_LOOP_STEPS : LEAST_LOOP_STEPS, WAITS.patience * this.#waits.longest)
    if (looped < patience) return 'moves'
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

  /** Whether `episode` has spent most of its `length` steps in its present loop, and gains nothing there. */
  isStuck(episode: number, length: number): boolean {
    const own = this.#watched.get(episode)
    return own !== undefined && 2 * own.looped > length && own.net <= 0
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
      this.#watched.set(episode, { recent, runs, rewards: new Float64Array(LONGEST_CYCLE), steps: 0, looped: 0, net: 0, isFollowed: false })
    }
    return this.#watched.get(episode)!
  }
}

/**
 * Recognises an environment that keeps the seed of a seeded reset for all later resets without one, as sumo-rl does. Each copy of such an
 * environment repeats one episode, so a mean would have only as many different episodes as there are copies. The remedy is to seed every
 * reset. That is not done for all environments, because it costs a second reset per episode, which also skips entries of a test set.
 */

/** If this many seeds give one and the same episode, the environment is taken to be deterministic. */
const TRIED_SEEDS = 8

/** How an evaluation plays its episodes. */
export interface Way {
  /** Is told of each episode. */
  readonly repeats?: OwnRepeats
  /** If true, episode k gets `seed` + k. It is played in rounds, in which all copies are reset together and each plays one episode. */
  readonly seedsEach?: boolean
  /** If true, all episodes sample their actions with the same random numbers, so that only the environment can make them differ. */
  readonly repeatsDraws?: boolean
}

/** Plays episodes that do not count, all with the same random numbers for their actions. */
type Probe = (episodes: number, way: Way) => Generator<undefined, unknown>

/**
 * Whether the environment keeps its seed, or null if that stays unknown. `seen` has watched an evaluation. Further episodes are played only
 * if no copy's episodes differed there.
 */
export function* keepsSeed(seen: OwnRepeats, probe: Probe | null): Generator<undefined, boolean | null> {
  const { copies } = seen
  if (seen.hasVaried) return false
  if (!seen.hasRepeated) return null
  if (!seen.isSampled && seen.copiesDiffer) return true
  if (probe === null) return null
  if (seen.isSampled) {
    const repeats = new OwnRepeats(copies)
    yield* repeats.untilVaried(repeats.untilProven(probe(Math.max(2 * copies, TRIED_SEEDS), { repeats })))
    return yield* keepsSeed(repeats, probe)
  }
  if (copies >= TRIED_SEEDS) return false
  const repeats = new OwnRepeats(copies)
  yield* repeats.untilVaried(probe(TRIED_SEEDS, { repeats, seedsEach: true }))
  return repeats.hasVaried || repeats.copiesDiffer
}

/** Watches whether each copy of an environment repeats its own first episode. */
export class OwnRepeats {
  readonly copies: number
  /** With sampled actions, only the first observations of episodes are compared. */
  readonly isSampled: boolean
  /** True once some copy has played two different episodes. */
  hasVaried = false
  /** Each copy's hash of the observations of its running episode. */
  readonly #hashes: Int32Array
  /** A text that identifies the first episode of each copy that has ended one. */
  readonly #firsts = new Map<number, string>()
  readonly #repeating = new Set<number>()

  constructor(copies: number, isSampled = false) {
    this.copies = copies
    this.isSampled = isSampled
    this.#hashes = new Int32Array(copies)
  }

  get hasRepeated(): boolean {
    return this.#repeating.size > 0
  }

  /** Whether the copies' first episodes, which had different seeds, are not all the same. */
  get copiesDiffer(): boolean {
    return new Set(this.#firsts.values()).size > 1
  }

  /** Whether `see` must be called before each step. */
  get needsSteps(): boolean {
    return !this.hasVaried && !this.isSampled
  }

  see(copy: number, observationHash: number): void {
    this.#hashes[copy] = Math.imul(this.#hashes[copy]!, 31) + observationHash
  }

  end(copy: number, firstObservationHash: number, episodeReturn: number, length: number): void {
    const mark = this.isSampled ? `${firstObservationHash}` : `${this.#hashes[copy]} ${episodeReturn} ${length}`
    this.#hashes[copy] = 0
    if (!this.#firsts.has(copy)) this.#firsts.set(copy, mark)
    else if (this.#firsts.get(copy) === mark) this.#repeating.add(copy)
    else this.hasVaried = true
  }

  /**
   * Gives up `playing`, and returns null, once all copies have repeated episodes that differ between copies. So a single copy is never
   * interrupted, which may be playing a test set whose first entries are equal.
   */
  untilProven<Result>(playing: Generator<undefined, Result>): Generator<undefined, Result | null> {
    return until(playing, () => this.needsSteps && this.#repeating.size === this.copies && this.copiesDiffer)
  }

  untilVaried(playing: Generator<undefined, unknown>): Generator<undefined, unknown> {
    return until(playing, () => this.hasVaried)
  }
}

function* until<Result>(playing: Generator<undefined, Result>, isOver: () => boolean): Generator<undefined, Result | null> {
  for (;;) {
    const { done, value } = playing.next()
    if (done === true) return value
    if (isOver()) return null
    yield
  }
}

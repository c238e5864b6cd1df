/**
 * Plays the episodes of one evaluation, in rounds: all copies are reset together, and each plays one episode (episode-order.ts). Every
 * episode that begins is in the result, also if it was cut or a fault of the environment ended it. With several agents, an episode's
 * return is the mean over them. In a game, the policy is player k % 2 in episode k.
 */

import { instanceSeed, seedsFrom } from '../../envs/contract/seeds.ts'
import { hashed } from '../../envs/rehearsal/repeats.ts'
import type { Baseline, Trace } from '../../ports/evaluator.ts'
import type { EpisodeInfo } from '../../ports/info.ts'
import type { Random, RowRandom } from '../../ports/random.ts'
import { seededRandom } from '../../util/random.ts'
import { EVALUATION_EPISODE_STEPS } from '../limits.ts'
import { brokenError, type Fault } from './broken.ts'
import type { Copies } from './copies.ts'
import type { ActingReplica } from './episode-runner.ts'
import { type Loops, WATCHED_FROM_STEP } from './loops.ts'
import type { EvaluationOptions } from './options.ts'
import { TRACED_STEPS } from './seeding.ts'

/** Later rounds of an evaluation record no traces (traces.ts), which keeps those of one evaluation near 2 MB. */
const TRACED_EPISODES = 128

export interface Episode {
  /** What `reset` got, or null if the episode has no seed of its own. */
  readonly seed: number | null
  /** The episode's place in the sequence of seeds (envs/contract/seeds.ts), which tells it from those of other evaluations. */
  readonly position: number
  readonly copy: number
  /** The raw return. Unless the episode is `whole`, that is what it had earned. */
  readonly value: number
  readonly length: number
  /** `cut` at the limit of steps, cut there or sooner while it was `stuck` in a loop, or `broken` by a fault of the environment. */
  readonly end: 'whole' | 'cut' | 'stuck' | 'broken'
  /** A fault that ended this episode together with others, and does not say which of them caused it. */
  readonly sharedFault?: Fault | undefined
  readonly info?: EpisodeInfo | undefined
  /** A hash of the first observation. */
  readonly start: number
  /** The same, or with `Way.hashesPaths` a hash of all observations. */
  readonly path: number
  /** In a game: a hash of the seat, the positions and the moves. */
  readonly game?: number | undefined
  /** Present if the options ask for `traces`. */
  readonly trace?: Trace | undefined
}

/** How the episodes get their instances and seeds: a seed each, one copy that goes on in order, or a new instance and a seed each. */
export type Order = 'seeded' | 'in order' | 'anew'

export interface Way {
  readonly order: Order
  /** Returns the open copies, or with `areNew` ones that were never reset. */
  copies(areNew: boolean): Copies
  /** True for episodes that only examine the open copies. Otherwise play in order begins with a new copy, at a test set's first entry. */
  readonly isCheck: boolean
  /** False if the environment may be a real system, which gets no reset beyond those of its episodes. */
  readonly mayRepeatResets: boolean
  /** Watches for stuck episodes. Null if actions are sampled. */
  readonly loops: Loops | null
  readonly hashesPaths: boolean
  /** Gets the observations' hashes and the returns of the first TRACED_STEPS steps. */
  readonly trace: number[] | null
  /** Makes all episodes sample their actions with the same random numbers, so that only the environment can make them differ. */
  readonly repeatsDraws: boolean
  /** The first episode to play. The earlier ones stay null. */
  readonly from: number
  /** Whether the caller plays the episodes of a shared fault again, each alone. Such a fault then does not end the evaluation. */
  readonly replaysShared: boolean
}

/** A copy's running episode. The copy plays the episodes from `episode` up to, but not including, `end`. */
interface Turn {
  episode: number
  readonly end: number
  start: number
  path: number
  /** The return so far at the last watched step. */
  earned: number
  /** The episode as it was when it would have counted as stuck, if its loop is followed further. */
  doubtful: Pick<Episode, 'value' | 'length'> | null
}

export class Rounds {
  readonly #replica: ActingReplica
  readonly #options: EvaluationOptions
  readonly #way: Way
  readonly #first: number
  readonly #episodes: (Episode | null)[]
  readonly #now: { played: number; readonly episodes: number; steps: number }
  /** With a stream for each episode, the actions do not depend on the number of copies either. */
  readonly #streams: Random[] = []
  #copies!: Copies
  #turns: Turn[] = []
  /** The number of episodes that rounds have begun. */
  #dealt: number
  /** Whether an instance failed in this round's reset. It was then made anew with another seed. */
  #wasReseeded = false
  /** The episodes that the step in progress has ended. They are judged after it, when its faults are known. */
  #ended: { readonly copy: number; readonly value: number; readonly length: number; readonly info: EpisodeInfo | undefined }[] = []

  constructor(replica: ActingReplica, options: EvaluationOptions, way: Way) {
    this.#replica = replica
    this.#options = options
    this.#way = way
    this.#dealt = way.from
    this.#first = seedsFrom(options.seed)
    this.#episodes = Array(options.episodes).fill(null)
    this.#now = { played: 0, episodes: options.episodes, steps: 0 }
  }

  /** Yields after each vector step. An episode is null only if it could not begin, because the one before it in order never ended. */
  *play(): Generator<undefined, readonly (Episode | null)[]> {
    const { episodes, deterministic, seed, baseline, progress } = this.#options
    const random = deterministic ? null : Object.assign(seededRandom(seed, 'evaluation'), { rows: this.#streams })
    const blind = baseline === undefined ? null : drawsOf(baseline, seed, this.#streams)
    this.#beginRound()
    for (let step = 0; this.#copies.idle.includes(0) || this.#dealt < episodes; step++) {
      if (!this.#copies.idle.includes(0)) this.#beginRound()
      const copies = this.#copies
      const traced = step < TRACED_STEPS ? this.#way.trace : null
      for (let copy = 0; copy < copies.count; copy++) {
        if (!copies.isPlaying(copy)) continue
        traced?.push(copies.seen(copy), copies.soFar(copy).value)
        this.#now.steps++
      }
      if (blind === null) {
        copies.runner.observe()
        copies.runner.step(random)
      } else copies.runner.stepBlindly(blind)
      this.#finishEnded()
      for (let copy = 0; copy < copies.count; copy++) if (copies.isPlaying(copy)) this.#watch(copy)
      traced?.push(this.#episodes.reduce((sum, episode) => sum + (episode?.value ?? 0), 0))
      progress?.(this.#now)
      yield
    }
    return this.#episodes
  }

  #beginRound(): void {
    const { order } = this.#way
    const { episodes, snapshot, started } = this.#options
    const dealt = this.#dealt
    const copies = this.#way.copies(order === 'anew' || (order === 'in order' && dealt === 0 && !this.#way.isCheck))
    const { runner } = copies
    if (copies !== this.#copies) runner.load(this.#replica, snapshot)
    this.#copies = copies
    copies.ended = (row, value, length, info) => void this.#ended.push({ copy: row / copies.agents, value, length, info })
    // In order only the first copy plays, and goes on by itself unless it rests.
    const [players, each] = order === 'in order' ? [1, runner.environment.rests ? 1 : episodes] : [copies.count, 1]
    this.#turns = Array.from({ length: copies.count }, (_, copy) => {
      const episode = Math.min(dealt + (runner.environment.seedPlaces?.[copy] ?? copy), episodes)
      const end = copy < players ? Math.min(episode + each, episodes) : episode
      return { episode, end, start: 0, path: 0, earned: 0, doubtful: null }
    })
    while (this.#streams.length < copies.idle.length) this.#streams.push(seededRandom(this.#options.seed, 'idle'))
    copies.idle.fill(0)
    if (runner.environment.tracer) runner.environment.tracer.isOn = this.#options.traces === true && dealt < TRACED_EPISODES
    this.#reset()
    runner.environment.match?.seats.set(this.#turns.map(({ episode }) => episode % 2))
    this.#dealt += players * each
    for (let copy = 0; copy < copies.count; copy++) this.#goOn(copy)
    // The start of instances that every round needs anew is a part of the evaluation's time.
    if (!copies.isUsed && order !== 'anew') started?.()
    copies.isUsed = true
  }

  #reset(): void {
    const [{ runner }, dealt] = [this.#copies, this.#dealt]
    if (this.#way.order !== 'in order' || dealt === 0) runner.reset(this.#first + dealt)
    else {
      // The instance that has replaced a broken one is at the first entry of a test set again.
      const isRewound = this.#episodes[dealt - 1]?.end === 'broken' && this.#way.mayRepeatResets
      for (let left = isRewound ? dealt : 1; left > 0; left--) runner.restartFirst()
    }
    const fault = runner.environment.faults?.take()
    if (fault !== undefined && this.#options.broken === 'fails') throw brokenError([], fault)
    this.#wasReseeded = fault !== undefined
  }

  #goOn(copy: number): void {
    const [turn, copies] = [this.#turns[copy]!, this.#copies]
    if (turn.episode === turn.end) {
      copies.leave(copy)
      return
    }
    const start = copies.seen(copy)
    Object.assign(turn, { start, path: start, earned: 0, doubtful: null })
    const drawn = this.#way.repeatsDraws ? 0 : turn.episode
    for (let agent = 0; agent < copies.agents; agent++)
      this.#streams[copy * copies.agents + agent] = seededRandom(this.#options.seed, 'episode', drawn, agent)
  }

  #finishEnded(): void {
    const copies = this.#copies
    const { environment } = copies.runner
    const fault = environment.faults?.take()
    if (this.#ended.length === 0 && fault === undefined) return
    const all = this.#ended.splice(0)
    const marked = all.filter(({ copy }) => environment.hasFailed?.(copy * copies.agents))
    // A process that is lost, or a user's own vector that throws, truncates all its episodes without a mark.
    const lost = fault === undefined ? [] : all.filter(({ copy }) => copies.runner.wasTruncated(copy * copies.agents, copies.agents))
    const broken = marked.length > 0 ? marked : lost
    const counted = broken.filter(({ copy }) => copies.isPlaying(copy))
    const sharedFault = this.#way.replaysShared && marked.length === 0 && lost.length > 1 && counted.length > 0 ? fault : undefined
    if (this.#options.broken === 'fails' && !sharedFault && (counted.length > 0 || (fault !== undefined && broken.length === 0))) {
      const episodes = counted.map(({ copy }) => this.#turns[copy]!.episode)
      throw brokenError(
        episodes.map((episode) => ({ episode, seed: this.#seedOf(episode) })),
        fault,
      )
    }
    for (const ended of all) {
      if (!copies.isPlaying(ended.copy)) continue
      if (!broken.includes(ended)) this.#way.loops?.ended(this.#turns[ended.copy]!.episode)
      this.#record(ended.copy, { ...ended, ...(broken.includes(ended) ? { end: 'broken', sharedFault } : { end: 'whole' }) })
      this.#goOn(ended.copy)
    }
  }

  /** Cuts the episode of `copy` if it is too long or stuck. */
  #watch(copy: number): void {
    const [turn, copies] = [this.#turns[copy]!, this.#copies]
    const { loops, hashesPaths } = this.#way
    const length = copies.runner.running.lengths[copy * copies.agents]!
    if (hashesPaths && length > 0) turn.path = hashed(turn.path, Int32Array.of(copies.seen(copy)), 0, 1)
    const isTooLong = length === (this.#options.mostLength ?? EVALUATION_EPISODE_STEPS)
    if ((length < WATCHED_FROM_STEP && !isTooLong) || copies.runner.environment.hasTimeLimit?.()) return
    const soFar = copies.soFar(copy)
    if (isTooLong) this.#cut(copy, { ...soFar, end: loops?.isStuck(turn.episode, length) ? 'stuck' : 'cut' })
    if (isTooLong || loops === null) return
    const state = loops.add(turn.episode, copies.seen(copy), soFar.value - turn.earned)
    turn.earned = soFar.value
    if (state === 'doubtful') turn.doubtful = soFar
    // All stuck episodes count with equally many steps in their loop, also those that were followed further.
    if (state === 'stuck') this.#cut(copy, { ...(turn.doubtful ?? soFar), end: 'stuck' })
  }

  #cut(copy: number, ending: Pick<Episode, 'value' | 'length' | 'end'>): void {
    this.#record(copy, ending)
    this.#copies.leave(copy)
  }

  #record(copy: number, ending: Pick<Episode, 'value' | 'length' | 'end' | 'info' | 'sharedFault'>): void {
    const turn = this.#turns[copy]!
    const [episode, row] = [turn.episode++, copy * this.#copies.agents]
    const game = this.#copies.runner.environment.match?.ended[row]
    const { start, path } = turn
    const trace = ending.end === 'broken' ? undefined : this.#copies.runner.environment.tracer?.traceOf(row)
    this.#episodes[episode] = { ...ending, seed: this.#seedOf(episode), position: this.#first + episode, copy, start, path, game, trace }
    this.#now.played++
    this.#options.ended?.(row, ending.value, ending.length, ending.info)
  }

  #seedOf(episode: number): number | null {
    const hasOwn = this.#way.order === 'in order' ? episode === 0 : !this.#copies.runner.environment.sharesSeed
    return hasOwn && !this.#wasReseeded ? instanceSeed(this.#first + episode) : null
  }
}

/** The source of the numbers from which `sampleAction` makes a baseline's actions: random numbers, or constants for a constant action. */
function drawsOf(baseline: Baseline, seed: number, rows: RowRandom['rows']): Pick<RowRandom, 'uniform' | 'rows'> {
  // The environment itself takes the actions of a rule.
  if (baseline === 'rule') return { uniform: () => 0 }
  if (baseline === 'random') return Object.assign(seededRandom(seed, 'baseline'), { rows })
  const positions = [baseline].flat()
  let drawn = 0
  return { uniform: () => positions[drawn++ % positions.length]! }
}

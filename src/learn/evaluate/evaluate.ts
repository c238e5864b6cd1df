/**
 * Evaluates a replica (a peer's copy of the model) over whole episodes with frozen parameters and normalisers. The evaluator has its own
 * environments and random streams, so training is not affected. Returns are raw, before any wrapper changed the rewards.
 *
 *     const evaluator = new Evaluator(wrapVector(makeVectorEnv(id, 20), wrappers), spec, engine)
 *     const { returns } = evaluator.evaluate(replica, { episodes: 100, deterministic: true, seed: 7 })
 *
 * Episodes are played in rounds, in which all copies are reset together and each plays one episode (episode-order.ts). With several agents,
 * an episode's return is the mean over them. In a game, the policy is player k % 2 in episode k. This module never reads a clock.
 */

import type { Engine } from '../../engines/engine.ts'
import type { EpisodeEnd } from '../../envs/agents/running-episodes.ts'
import { refusal } from '../../envs/grants.ts'
import { SUCCESS } from '../../envs/infos/read.ts'
import { InfoTable } from '../../envs/infos/table.ts'
import { Repeats } from '../../envs/module/repeats.ts'
import { SEED_LIMIT } from '../../envs/seeds.ts'
import { sourceOf } from '../../envs/source.ts'
import type { Baseline, EvaluationPlan, EvaluationWarning, EvaluatorFacts, Outcome, Seeding } from '../../ports/evaluator.ts'
import type { InfoMetrics } from '../../ports/info.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import type { Random, RowRandom } from '../../ports/random.ts'
import { seededRandom } from '../../util/random.ts'
import { EVALUATION_EPISODE_STEPS } from '../limits.ts'
import { type Probe, variedWay } from './episode-order.ts'
import { type ActingReplica, EpisodeRunner } from './episode-runner.ts'
import type { Played, PlayedVector } from './match.ts'
import { withMoreRows } from './more-rows.ts'
import { type GameResults, gameResults } from './results.ts'
import { seedingOf, TRACED_STEPS } from './seeding.ts'
import { brokenWarning, cutWarning, repeatsWarning } from './warnings.ts'

/** `steps` is the total over all environments. `what` says which of several evaluations is running. */
export type EvaluationProgress = (
  now: { readonly played: number; readonly episodes: number; readonly steps: number },
  what?: string,
) => void

export interface EvaluationOptions extends Partial<Pick<EvaluationPlan, 'mostLength' | 'baseline' | 'inOrder'>> {
  /** The total number of episodes, over all environments. */
  readonly episodes: number
  /** Takes the most probable actions instead of sampling. Policies of the algorithms with a replay buffer act greedily either way. */
  readonly deterministic: boolean
  /** The seed for environments and actions. Episode k gets `seed` + k, unless the episodes are played in order. */
  readonly seed: number
  /** Leaves out the episodes that a fault of the environment ended. Otherwise they count with their return so far. */
  readonly omitsBroken?: boolean
  /** In a game: parameters for the same network that play in place of the opponent. */
  readonly snapshot?: Float32Array
  /** Called for each episode that counts towards the result. */
  readonly ended?: EpisodeEnd
  /** Called after the first reset of new environments. */
  readonly started?: () => void
  /** Called after each step. */
  readonly progress?: EvaluationProgress | undefined
}

export interface Evaluation extends InfoMetrics {
  /** The raw returns [episodes], in the order of their seeds. */
  readonly returns: Float64Array
  /** An entry for each episode that was asked for, or null if it was not played. */
  readonly outcomes: readonly (Outcome | null)[]
  /** Lengths in steps [episodes]. */
  readonly lengths: Int32Array
  readonly mean: number
  /** The sample standard deviation of the returns, or 0 for a single episode. */
  readonly deviation: number
  /** Set for a game. */
  readonly games?: GameResults
  readonly warnings: readonly EvaluationWarning[]
  /** True if one copy played all episodes, with one seed. */
  readonly inOrder: boolean
  /** True if there were several episodes, and nothing told them apart. */
  readonly areAlike: boolean
}

/** Seeds below this stay as they are. Simulators such as SUMO take only seeds that fit a signed 32-bit integer, also for later episodes. */
const FIRST_SEED_LIMIT = SEED_LIMIT - (1 << 24)

export class Evaluator {
  readonly #engine: Engine
  #runner: EpisodeRunner
  /**
   * Replaces the environments with new ones. If it is given an `error` about a Sequence observation with too many rows, the new
   * environments have room for more rows. Any other error is thrown again.
   */
  #renew: ((error?: unknown) => void) | null = null
  #isUsed = false
  /**
   * Whether the environment follows its seed. Null until an evaluation has been recorded for that check. After that it is a function that
   * makes the check by replaying the evaluation, until `describe` replaces it with the result.
   */
  #seeding: Seeding | (() => Seeding) | null = 'seeded'
  /** False if the seeds must stay below SEED_LIMIT. */
  #takesAnySeed = true
  /** Whether only play in order, or only a seed for each episode, gives this environment different episodes. Null if that is not known. */
  #needsOrder: boolean | null = null
  #mayRepeat = false
  /** The user's rule, and whether the open environments take its actions. */
  #rule: string | undefined
  #isRuled = false
  /** False if the environment may be a real system, whose episodes may begin alike without being alike. */
  #mayProbe = false
  /** [rows] 1 once a row has played all its episodes. */
  #isRowDone = new Uint8Array(0)
  /** The end-of-episode handler of the evaluation in progress. */
  #finish: EpisodeEnd | null = null

  /**
   * Takes ownership of the environment and freezes its normalisers. Throws `network_mismatch` if the network's outputs do not fit its
   * actions.
   */
  constructor(environment: PlayedVector, network: NetworkSpec, engine: Engine) {
    this.#engine = engine
    this.#runner = this.#runnerOf(environment, network)
  }

  /**
   * An evaluator in the environments that `open` creates. If a Sequence observation has more rows than it is padded to, the evaluation
   * starts again in new environments with more room. `open` gets the rule of `played` while the baseline `rule` plays.
   */
  static growing<
    P extends Played & {
      readonly inEvalEnv?: boolean | undefined
      readonly instances?: number | undefined
      readonly rule?: string | undefined
    },
  >(played: P, open: (played: P, rule?: string) => PlayedVector, engine: Engine): Evaluator {
    const evaluator = new Evaluator(open(played), played.network, engine)
    evaluator.#takesAnySeed = sourceOf(played.environment.id).kind === 'builtin'
    let current = played
    evaluator.#renew = (error) => {
      if (error !== undefined) current = withMoreRows(current, error)
      // Close the old environments first, because a simulator may not allow further instances.
      evaluator.dispose()
      evaluator.#runner = evaluator.#runnerOf(open(current, evaluator.#isRuled ? evaluator.#rule : undefined), current.network)
      evaluator.#isUsed = false
    }
    const { count, team, match } = evaluator.#runner.environment
    // The seeding check restarts environments, so it is skipped for one that may be a real system. It is also skipped for games, which
    // count their distinct games instead.
    const limits = { options: played.environment.options, instances: played.inEvalEnv ? undefined : count / (team?.agents ?? 1) }
    if (refusal('seeding', limits) === null && match === undefined) evaluator.#seeding = null
    evaluator.#mayRepeat = !evaluator.#takesAnySeed && match === undefined
    evaluator.#rule = played.rule
    // A saved policy states training's instances, of which an evaluation may use fewer.
    evaluator.#mayProbe = refusal('seeding', { ...limits, instances: played.instances ?? limits.instances }) === null
    return evaluator
  }

  #runnerOf(environment: PlayedVector, network: NetworkSpec): EpisodeRunner {
    const runner = new EpisodeRunner(environment, network, this.#engine, (...episode) => this.#finish?.(...episode))
    this.#isRowDone = new Uint8Array(environment.count)
    environment.ignore?.(this.#isRowDone)
    if (environment.match !== undefined) environment.match.idle = this.#isRowDone
    return runner
  }

  /**
   * Describes the policy's actions and the environment's seeding. The first call after an evaluation checks whether the environment follows
   * its seed. That check plays a few uncounted steps, and may replace the environments.
   */
  describe(): EvaluatorFacts {
    if (typeof this.#seeding === 'function') this.#seeding = this.#seeding()
    const { actionSpace: space, actionMasks } = this.#runner.environment
    const choices = space.kind === 'discrete' ? [space.n] : space.kind === 'box' ? [] : space.choices
    const continuous = space.kind === 'discrete' ? 0 : space.low.length
    return { samples: this.samples, choices, continuous, isMasked: actionMasks != null, seeding: this.#seeding ?? 'seeded' }
  }

  /** Whether deterministic and stochastic evaluation differ. */
  get samples(): boolean {
    return this.#runner.policy.samples
  }

  /**
   * Plays the episodes. Throws the GrapevineError `shape` if the replica does not fit. An environment without a time limit is abandoned
   * once an episode reaches `mostLength` steps. That episode counts with its return so far, and the environment's remaining
   * episodes are missing from the result.
   */
  evaluate(replica: ActingReplica, options: EvaluationOptions): Evaluation {
    return finished(this.play(replica, options))
  }

  /** Like `evaluate`, but yields after each vector step, so that the caller can do other work. Only one evaluation may run at a time. */
  *play(replica: ActingReplica, options: EvaluationOptions): Generator<undefined, Evaluation> {
    const wasRuled = this.#isRuled
    this.#isRuled = options.baseline === 'rule' && this.#rule !== undefined
    if (((this.#needsOrder ?? options.inOrder) && this.#isUsed) || wasRuled !== this.#isRuled) this.#renew?.()
    for (;;) {
      try {
        const trace = this.#seeding === null ? [] : null
        const evaluation = yield* this.#playVaried(replica, options, trace)
        if (trace !== null) this.#seeding = () => seedingOf(trace.join(), () => this.#replay(replica, options), this.#renew!)
        return evaluation
      } catch (error) {
        if (this.#renew === null || error === undefined) throw error
        this.#renew(error)
      }
    }
  }

  /** Plays one evaluation. If its episodes are all alike, and would not be if they were chosen the other way, plays it again that way. */
  *#playVaried(replica: ActingReplica, options: EvaluationOptions, trace: number[] | null): Generator<undefined, Evaluation> {
    const evaluation = yield* this.#playOnce(replica, options, trace)
    const isSampled = this.#isSampled(options)
    if (!this.#mayRepeat || !evaluation.areAlike || (isSampled && !this.#mayProbe)) return evaluation
    this.#mayRepeat = false
    const { ended: _, progress: __, ...quiet } = options
    const play = this.#playOnce.bind(this)
    const areAlike: Probe = function* (episodes, inOrder) {
      return (yield* play(replica, { ...quiet, episodes, inOrder }, null, true)).areAlike
    }
    try {
      if ((yield* variedWay(evaluation.inOrder, isSampled, areAlike)) === evaluation.inOrder) return evaluation
    } catch {
      // A test set may have run out of entries. The evaluation itself is complete, and a lasting fault recurs in the next one.
      return evaluation
    }
    this.#needsOrder = !evaluation.inOrder
    if (this.#needsOrder) this.#renew?.()
    trace?.splice(0)
    return yield* this.#playOnce(replica, options, trace)
  }

  #isSampled({ baseline, deterministic }: EvaluationOptions): boolean {
    return baseline === undefined ? !deterministic && this.samples : baseline === 'random'
  }

  #replay(replica: ActingReplica, { ended: _, progress: __, ...options }: EvaluationOptions): string {
    const trace: number[] = []
    try {
      const playing = this.#playOnce(replica, options, trace)
      for (let step = 0; step < TRACED_STEPS; step++) playing.next()
    } catch (error) {
      this.#renew!(error)
    }
    return trace.join()
  }

  /**
   * Plays one evaluation. The observations' hashes and the returns of its first TRACED_STEPS steps are appended to `trace`. With
   * `repeatsDraws`, all episodes sample their actions with the same random numbers, so that only the environment can make them differ.
   */
  *#playOnce(
    replica: ActingReplica,
    options: EvaluationOptions,
    trace: number[] | null,
    repeatsDraws = false,
  ): Generator<undefined, Evaluation> {
    const { episodes, deterministic, seed, snapshot, ended, progress, baseline, mostLength = EVALUATION_EPISODE_STEPS } = options
    const inOrder = this.#needsOrder ?? options.inOrder === true
    const runner = this.#runner
    const { environment, running } = runner
    const { count: rows, match } = environment
    const returns = new Float64Array(episodes)
    const lengths = new Int32Array(episodes)
    const agents = environment.team?.agents ?? 1
    const count = rows / agents
    // Environment i plays the episodes from next[i] up to, but not including, end[i].
    const [next, end] = [new Int32Array(count), new Int32Array(count)]
    // With a stream for each episode, the actions do not depend on the number of copies either.
    const streams: Random[] = Array(rows).fill(seededRandom(seed, 'idle'))
    const random = deterministic ? null : Object.assign(seededRandom(seed, 'evaluation'), { rows: streams })
    const blind = baseline === undefined ? null : drawsOf(baseline, seed, streams)
    const idle = this.#isRowDone
    let infos = null as InfoTable | null
    const cut = new Set<number>()
    let broken = 0
    const now = { played: 0, episodes, steps: 0 }
    const distinct = new Set<number>()
    // Environments that repeat each other's episodes are detected in two ways: by first observations alone, because sampled actions make
    // equal episodes end differently, and together with return and length, because some environments always start alike and differ only
    // later. Games count `distinct` games instead.
    const [starts, outcomes] = [new Repeats(count), new Repeats(count)]
    const [marks, comparesEnds] = [new Set<string>(), repeatsDraws || !this.#isSampled(options)]
    const began = new Int32Array(count)
    const begun = (i: number) => {
      began[i] = runner.seen(i * agents, agents)
      starts.add(i, String(began[i]))
      for (let agent = 0; agent < agents; agent++)
        streams[i * agents + agent] = seededRandom(seed, 'episode', repeatsDraws ? 0 : next[i]!, agent)
    }
    const leave = (i: number) => idle.fill(1, i * agents, (i + 1) * agents)
    const goOn = (i: number) => (next[i] === end[i] ? leave(i) : begun(i))
    const record: EpisodeEnd = (row, episodeReturn, length, info) => {
      const episode = next[row / agents]!++
      now.played++
      returns[episode] = episodeReturn
      lengths[episode] = length
      if (info !== undefined) infos ??= new InfoTable(episodes)
      infos?.set(episode, info)
      if (match !== undefined) distinct.add(match.ended[row]!)
      ended?.(row, episodeReturn, length, info)
    }
    this.#finish = (row, episodeReturn, length, info) => {
      if (idle[row] === 1) return
      const i = row / agents
      if (options.omitsBroken && environment.hasFailed?.(row)) {
        broken++
        next[i]!++
        return goOn(i)
      }
      record(row, episodeReturn, length, info)
      marks.add(comparesEnds ? `${began[i]} ${episodeReturn} ${length}` : `${began[i]}`)
      outcomes.add(i, `${began[i]} ${episodeReturn} ${length}`)
      goOn(i)
    }
    const first = this.#takesAnySeed ? seed : seed % FIRST_SEED_LIMIT
    /** The number of episodes that rounds have begun. */
    let dealt = 0
    const beginRound = () => {
      // In order only the first copy plays, and goes on by itself unless it rests.
      const [players, each] = inOrder ? [1, environment.rests ? 1 : episodes] : [count, 1]
      for (let i = 0; i < count; i++) {
        next[i] = Math.min(dealt + i, episodes)
        end[i] = i < players ? Math.min(dealt + i + each, episodes) : next[i]!
      }
      idle.fill(0)
      if (inOrder && dealt > 0) runner.restartFirst()
      else runner.reset(first + dealt)
      match?.seats.set(next.map((episode) => episode % 2))
      dealt += players * each
      for (let i = 0; i < count; i++) goOn(i)
    }
    runner.load(replica, snapshot)
    beginRound()
    if (!this.#isUsed) options.started?.()
    this.#isUsed = true
    for (let step = 0; idle.includes(0) || dealt < episodes; step++) {
      if (!idle.includes(0)) beginRound()
      const traced = step < TRACED_STEPS ? trace : null
      for (let row = 0; traced !== null && row < rows; row += agents)
        if (idle[row] === 0) traced.push(runner.seen(row, agents), running.returnOf(row, agents))
      for (let i = 0; i < count; i++) now.steps += 1 - idle[i * agents]!
      if (blind === null) {
        runner.observe()
        runner.step(random)
      } else runner.stepBlindly(blind)
      for (let i = 0, row = 0; i < count; i++, row += agents) {
        if (running.lengths[row] !== mostLength || idle[row] === 1 || environment.hasTimeLimit?.()) continue
        leave(i)
        // In order, the next episode would begin only once this one has ended.
        if (inOrder) dealt = episodes
        cut.add(next[i]!)
        record(row, running.returnOf(row, agents), mostLength)
      }
      traced?.push(returns.reduce((sum, value) => sum + value, 0))
      progress?.(now)
      yield
    }
    const played = returns.filter((_, episode) => lengths[episode]! > 0)
    const repeating = match === undefined ? Math.max(starts.copies, outcomes.copies) : 0
    const mean = played.reduce((sum, value) => sum + value, 0) / played.length
    const squares = played.reduce((sum, value) => sum + (value - mean) * (value - mean), 0)
    return {
      returns: played,
      outcomes: Array.from(returns, (value, episode) => {
        const [length, success] = [lengths[episode]!, infos?.get(episode)?.[SUCCESS]]
        return length > 0 ? { value, isCut: cut.has(episode), length, ...(success !== undefined && { success }) } : null
      }),
      lengths: lengths.filter((length) => length > 0),
      mean,
      deviation: played.length < 2 ? 0 : Math.sqrt(squares / (played.length - 1)),
      ...infos?.means(),
      ...(match && { games: gameResults(match.opponent.name, returns, lengths, distinct) }),
      inOrder,
      areAlike: marks.size === 1 && now.played - cut.size > 1,
      warnings: [
        ...(cut.size > 0 ? [cutWarning(cut.size, played.length, episodes, mostLength)] : []),
        ...(broken > 0 ? [brokenWarning(broken, episodes)] : []),
        ...(repeating > 0 ? [repeatsWarning(repeating, count)] : []),
      ],
    }
  }

  dispose(): void {
    this.#runner.dispose()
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

/** Plays to the end. `beforeStep` is called before each vector step. */
export function finished<Result>(playing: Generator<undefined, Result>, beforeStep?: () => void): Result {
  for (;;) {
    beforeStep?.()
    const { done, value } = playing.next()
    if (done === true) return value
  }
}

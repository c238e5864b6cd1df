/**
 * Evaluates a replica (a peer's copy of the model) over whole episodes with frozen parameters and normalisers. The evaluator has its own
 * environments and random streams, so training is not affected. Returns are raw, before any wrapper changed the rewards.
 *
 *     const evaluator = new Evaluator(wrapVector(makeVectorEnv(id, 20), wrappers), spec, engine)
 *     const { returns } = evaluator.evaluate(replica, { episodes: 100, deterministic: true, seed: 7 })
 *
 * rounds.ts plays the episodes. The evaluator finds the way of playing in which they are independent, and keeps it for later evaluations.
 * This module never reads a clock.
 */

import type { Engine } from '../../engines/engine.ts'
import { refusal } from '../../envs/host/grants.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import type { EvaluatorFacts, Seeding } from '../../ports/evaluator.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import { digestOf } from '../../util/digest.ts'
import { GrapevineError } from '../../util/errors.ts'
import { brokenError } from './broken.ts'
import { Copies } from './copies.ts'
import { areAlike, type Probe, variedWay, wholeOf } from './episode-order.ts'
import type { ActingReplica } from './episode-runner.ts'
import { type Evaluation, evaluationOf } from './evaluation.ts'
import { Loops, type Waits } from './loops.ts'
import type { Played, PlayedVector } from './match.ts'
import { withMoreRows } from './more-rows.ts'
import type { EvaluationOptions } from './options.ts'
import { dependOnCopy, EpisodeHistory, withoutRepeats } from './own-episodes.ts'
import { type Episode, type Order, Rounds, type Way } from './rounds.ts'
import { seedingOf, TRACED_STEPS } from './seeding.ts'

type Episodes = readonly (Episode | null)[]
type Playing<Result> = Generator<undefined, Result>

/** The options for episodes that the caller does not hear of. */
const QUIET = { ended: undefined, progress: undefined, started: undefined }

/** How the environments of an evaluation differ from the usual ones. */
export interface Opening {
  /** The user's rule, while the baseline `rule` plays. */
  readonly rule?: string | undefined
  /** Present if only one instance is wanted, which has this many rows. */
  readonly rows?: number | undefined
}

export class Evaluator {
  #copies: Copies
  /**
   * Replaces the environments with new ones. If it is given an `error` about a Sequence observation with too many rows, the new
   * environments have room for more rows. Any other error is thrown again.
   */
  #renew: ((error?: unknown) => void) | null = null
  /**
   * Whether the environment follows its seed. Null until an evaluation has been recorded for that check. After that it is a function that
   * makes the check by replaying the evaluation, until `describe` replaces it with the result.
   */
  #seeding: Seeding | (() => Seeding) | null = 'seeded'
  /** The only way of playing that gives this environment independent episodes. Null if that is not known. */
  #order: Order | null = null
  /** False for built-in environments, which follow their seeds, and for games, which count their distinct games instead. */
  #mayRepeat = false
  #hasTriedOrders = false
  /** The user's rule, and whether the open environments take its actions. */
  #rule: string | undefined
  #isRuled = false
  /** Whether the open environments are a single instance, in which episodes are played again after a shared fault. */
  #isAlone = false
  /** False if the environment may be a real system, whose episodes may begin alike without being alike. */
  #mayProbe = false
  readonly #history = new EpisodeHistory()
  readonly #waits: Waits = { longest: 0 }
  /** The lowest return of an episode that was not broken, of any player. */
  #worst = Number.POSITIVE_INFINITY

  /**
   * Takes ownership of the environment and freezes its normalisers. Throws `network_mismatch` if the network's outputs do not fit its
   * actions.
   */
  constructor(environment: PlayedVector, network: NetworkSpec, engine: Engine) {
    this.#copies = new Copies(environment, network, engine)
  }

  /**
   * An evaluator in the environments that `open` creates. If a Sequence observation has more rows than it is padded to, the evaluation
   * starts again in new environments with more room.
   */
  static growing<
    P extends Played & {
      readonly inEvalEnv?: boolean | undefined
      readonly instances?: number | undefined
      readonly rule?: string | undefined
    },
  >(played: P, open: (played: P, how: Opening) => PlayedVector, engine: Engine): Evaluator {
    const evaluator = new Evaluator(open(played, {}), played.network, engine)
    let current = played
    evaluator.#renew = (error) => {
      if (error !== undefined) current = withMoreRows(current, error)
      // Close the old environments first, because a simulator may not allow further instances.
      evaluator.dispose()
      const how = {
        rule: evaluator.#isRuled ? evaluator.#rule : undefined,
        rows: evaluator.#isAlone ? evaluator.#copies.agents : undefined,
      }
      evaluator.#copies = new Copies(open(current, how), current.network, engine)
    }
    const { count, runner } = evaluator.#copies
    const { match } = runner.environment
    // The seeding check restarts environments, so it is skipped for one that may be a real system. It is also skipped for games, which
    // count their distinct games instead.
    const limits = { options: played.environment.options, instances: played.inEvalEnv ? undefined : count }
    if (refusal('seeding', limits) === null && match === undefined) evaluator.#seeding = null
    evaluator.#mayRepeat = sourceOf(played.environment.id).kind !== 'builtin' && match === undefined
    evaluator.#rule = played.rule
    // A saved policy states training's instances, of which an evaluation may use fewer.
    evaluator.#mayProbe = refusal('seeding', { ...limits, instances: played.instances ?? limits.instances }) === null
    return evaluator
  }

  /**
   * Describes the policy's actions and the environment's seeding. The first call after an evaluation checks whether the environment follows
   * its seed. That check plays a few uncounted steps, and may replace the environments.
   */
  describe(): EvaluatorFacts {
    if (typeof this.#seeding === 'function') this.#seeding = this.#seeding()
    const { actionSpace: space, actionMasks } = this.#copies.runner.environment
    const choices = space.kind === 'discrete' ? [space.n] : space.kind === 'box' ? [] : space.choices
    const continuous = space.kind === 'discrete' ? 0 : space.low.length
    return { samples: this.samples, choices, continuous, isMasked: actionMasks != null, seeding: this.#seeding ?? 'seeded' }
  }

  /** Whether deterministic and stochastic evaluation differ. */
  get samples(): boolean {
    return this.#copies.runner.policy.samples
  }

  /**
   * Plays the episodes. Throws the GrapevineError `shape` if the replica does not fit. In an environment without a time limit, an episode
   * is cut once it reaches `mostLength` steps or is stuck (loops.ts), and counts with its return so far.
   */
  evaluate(replica: ActingReplica, options: EvaluationOptions): Evaluation {
    return finished(this.play(replica, options))
  }

  /** Like `evaluate`, but yields after each vector step, so that the caller can do other work. Only one evaluation may run at a time. */
  *play(replica: ActingReplica, options: EvaluationOptions): Playing<Evaluation> {
    const wasRuled = this.#isRuled
    this.#isRuled = options.baseline === 'rule' && this.#rule !== undefined
    if (wasRuled !== this.#isRuled) this.#renew?.()
    for (;;) {
      try {
        const trace = this.#seeding === null ? [] : null
        const evaluation = yield* this.#playIndependent(replica, options, trace)
        if (trace !== null) this.#seeding = () => seedingOf(trace.join(), () => this.#replay(replica, options), this.#renew!)
        return evaluation
      } catch (error) {
        if (this.#renew === null || error === undefined) throw error
        this.#renew(error)
      }
    }
  }

  /** Plays one evaluation. If each copy keeps to episodes of its own, plays it again with a new instance for each episode. */
  *#playIndependent(replica: ActingReplica, options: EvaluationOptions, trace: number[] | null): Playing<Evaluation> {
    const played = yield* this.#playVaried(replica, options, trace)
    if (!this.#mayRepeat || this.#order === 'anew') return this.#resultOf(played, options)
    const player = [digestOf(replica.parameters), options.baseline, options.deterministic].join()
    // In order only one copy plays, and its later entries of a test set are not comparable with the first ones of other copies.
    const compared = this.#orderOf(options) === 'seeded' ? wholeOf(played) : []
    const whole = this.#history.add(player, compared)
    const dependsOnCopy = compared.length > 0 && dependOnCopy(whole)
    if (!this.#mayProbe) {
      const counted = withoutRepeats(played, dependsOnCopy ? whole : [])
      const isOneEpisode = options.countsAlikeOnce && counted.filter(Boolean).length <= this.#copies.count && areAlike(played, false)
      return dependsOnCopy || isOneEpisode ? this.#resultOf(played, options, counted, dependsOnCopy) : this.#resultOf(played, options)
    }
    if (!dependsOnCopy) return this.#resultOf(played, options)
    const anew = yield* this.#playPatiently(replica, options, 'anew', trace)
    // If new instances give the same returns, the copies differed by chance.
    if (anew.some((episode, at) => episode?.value !== played[at]?.value)) this.#order = 'anew'
    return this.#resultOf(anew, options)
  }

  /** Plays the episodes. If they are all alike, and would not be if they were chosen in another way, plays them again that way. */
  *#playVaried(replica: ActingReplica, options: EvaluationOptions, trace: number[] | null): Playing<Episodes> {
    const order = this.#orderOf(options)
    const played = yield* this.#playPatiently(replica, options, order, trace)
    const isSampled = this.#isSampled(options)
    if (!this.#mayRepeat || this.#hasTriedOrders || !areAlike(played, isSampled) || (isSampled && !this.#mayProbe)) return played
    this.#hasTriedOrders = true
    const rounds = (episodes: number, tried: Order) =>
      this.#rounds(replica, { ...options, ...QUIET, episodes }, tried, { repeatsDraws: true, isCheck: true })
    const probe: Probe = function* (episodes, tried) {
      return areAlike(yield* rounds(episodes, tried), false)
    }
    let found: Order
    try {
      found = yield* variedWay(order, isSampled, this.#mayProbe ? this.#copies.count : Number.POSITIVE_INFINITY, probe)
    } catch {
      // A test set may have run out of entries. The evaluation itself is complete, and a lasting fault recurs in the next one.
      return played
    }
    if (found === order) return played
    this.#order = found
    return yield* this.#playPatiently(replica, options, found, trace)
  }

  /** Plays the episodes, and plays them again if some were cut as stuck before others showed that the environment really waits. */
  *#playPatiently(replica: ActingReplica, options: EvaluationOptions, order: Order, trace: number[] | null): Playing<Episodes> {
    for (;;) {
      trace?.splice(0)
      const loops = this.#isSampled(options) ? null : new Loops(this.#waits, options.mostLength !== undefined)
      const replaysShared = this.#renew !== null && order !== 'in order'
      const played = yield* this.#rounds(replica, options, order, { trace, loops, replaysShared })
      if (!loops?.wasHasty) return yield* this.#replayShared(replica, options, order, played)
    }
  }

  /**
   * Plays each episode of a shared fault again in a single instance, so that only those count as broken which break by themselves. If none
   * of a fault's episodes does, the first stays broken, because the policy may cause a fault that does not follow the seed.
   */
  *#replayShared(replica: ActingReplica, options: EvaluationOptions, order: Order, played: Episodes): Playing<Episodes> {
    const byFault = Map.groupBy(played.keys(), (at) => played[at]?.sharedFault)
    byFault.delete(undefined)
    if (byFault.size === 0) return played
    const result = [...played]
    this.#isAlone = true
    this.#renew!()
    try {
      for (const [fault, episodes] of byFault) {
        for (const from of episodes) {
          const loops = this.#isSampled(options) ? null : new Loops(this.#waits, options.mostLength !== undefined)
          const alone = { ...options, ...QUIET, episodes: from + 1 }
          result[from] = {
            ...(yield* this.#rounds(replica, alone, order, { from, loops }))[from]!,
            copy: played[from]!.copy,
            sharedFault: fault,
          }
        }
        if (episodes.some((at) => result[at]!.end === 'broken')) continue
        const suspects = episodes.map((episode) => ({ episode, seed: played[episode]!.seed }))
        if (options.broken === 'fails') throw brokenError(suspects, fault)
        result[episodes[0]!] = played[episodes[0]!]!
      }
    } finally {
      this.#isAlone = false
    }
    this.#renew!()
    return result
  }

  #rounds(replica: ActingReplica, options: EvaluationOptions, order: Order, how: Partial<Way>): Playing<Episodes> {
    const copies = (areNew: boolean): Copies => {
      if (areNew && this.#copies.isUsed) this.#renew?.()
      return this.#copies
    }
    const hashesPaths = this.#mayRepeat && !this.#mayProbe
    const way = {
      order,
      copies,
      mayRepeatResets: this.#mayProbe,
      hashesPaths,
      loops: null,
      trace: null,
      repeatsDraws: false,
      isCheck: false,
      from: 0,
      replaysShared: false,
      ...how,
    }
    return new Rounds(replica, options, way).play()
  }

  /** `counted` is `played` without the episodes that only repeat another. Throws `environment_failed` if no episode was ever whole. */
  #resultOf(played: Episodes, options: EvaluationOptions, counted = played, dependsOnCopy = false): Evaluation {
    for (const episode of played) if (episode !== null && episode.end !== 'broken') this.#worst = Math.min(this.#worst, episode.value)
    const isFloored = (options.broken ?? 'worst') === 'worst'
    const fault = (this.#copies.runner.environment.faults?.last ?? played.find((episode) => episode?.sharedFault)?.sharedFault)?.message
    if (isFloored && this.#worst === Number.POSITIVE_INFINITY) {
      throw new GrapevineError('environment_failed', 'local', `The environment failed in every episode. ${fault ?? ''}`.trim())
    }
    const scored = counted.map((episode) =>
      episode?.end === 'broken' && isFloored ? { ...episode, value: Math.min(episode.value, this.#worst) } : episode,
    )
    const { count: copies, runner } = this.#copies
    const repeats = played.filter(Boolean).length - counted.filter(Boolean).length
    const inOrder = this.#orderOf(options) === 'in order'
    return evaluationOf(scored, {
      copies,
      repeats,
      isFloored,
      fault,
      inOrder,
      areDependent: dependsOnCopy,
      opponent: runner.environment.match?.opponent.name,
    })
  }

  #orderOf({ inOrder }: EvaluationOptions): Order {
    return this.#order ?? (inOrder ? 'in order' : 'seeded')
  }

  #isSampled({ baseline, deterministic }: EvaluationOptions): boolean {
    return baseline === undefined ? !deterministic && this.samples : baseline === 'random'
  }

  /** The trace of the first steps of an evaluation, in the instances that are open. */
  #replay(replica: ActingReplica, options: EvaluationOptions): string {
    const trace: number[] = []
    try {
      const playing = this.#rounds(replica, { ...options, ...QUIET }, this.#orderOf(options), { trace, isCheck: true })
      for (let step = 0; step < TRACED_STEPS; step++) playing.next()
    } catch (error) {
      this.#renew!(error)
    }
    return trace.join()
  }

  dispose(): void {
    this.#copies.runner.dispose()
  }
}

/** Plays to the end. `beforeStep` is called before each vector step. */
export function finished<Result>(playing: Generator<undefined, Result>, beforeStep?: () => void): Result {
  for (;;) {
    beforeStep?.()
    const { done, value } = playing.next()
    if (done === true) return value
  }
}

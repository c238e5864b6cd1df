/**
 * Evaluates a saved policy outside training. The environment instances ("copies") start in one worker. If their steps turn out to be slow,
 * the evaluation restarts with several workers. The number of copies and the seeds stay the same, so the results do too.
 */

import type { Engine } from '../../engines/engine.ts'
import { hasIndex } from '../../envs/contract/options/indexed.ts'
import { USUAL_WORKER_BYTES } from '../../envs/contract/step-cost.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { isIsolated } from '../../envs/placement.ts'
import { timeDescribedTasks } from '../../envs/python/tasks/description.ts'
import { SEPARATE_RANDOM } from '../../envs/python/tasks/options.ts'
import { findEnvironment, stepsInThreads } from '../../envs/registry.ts'
import type { ActingReplica } from '../../learn/evaluate/episode-runner.ts'
import { Evaluator } from '../../learn/evaluate/evaluate.ts'
import type { Evaluation } from '../../learn/evaluate/evaluation.ts'
import { evaluatedInstances } from '../../learn/evaluate/instances.ts'
import { type PlayedVector, playedVector } from '../../learn/evaluate/match.ts'
import type { OpponentChoice } from '../../learn/evaluate/opponents.ts'
import type { EvaluationOptions, EvaluationProgress } from '../../learn/evaluate/options.ts'
import { LEAST_STEP_MS, workersFor } from '../../learn/evaluate/workers.ts'
import type { StepCost } from '../../ports/machine.ts'
import type { PolicyFacts } from '../../ports/policy.ts'
import { availableCores } from './cores.ts'
import { defaultMemoryLimit } from './memory-watchdog.ts'

/** Steps are timed for at least this long, in milliseconds. A shorter evaluation would be over before further workers have started. */
const TIMED_MS = 500

/** The overhead allowed for one vector step, in milliseconds. It covers the forward pass and the round trip to Python. */
const ROUND_TRIP_MS = 2

/** The number of workers chosen for each pair of environment and number of copies, so that a process times each pair only once. */
const chosenWorkers = new Map<string, number>()

export class SavedEvaluator {
  readonly #facts: PolicyFacts
  readonly #engine: Engine
  readonly #copies: number
  readonly #opponent: OpponentChoice | undefined
  readonly #rule: string | undefined
  readonly #key: string
  #evaluator: Evaluator | null = null

  /** With a `rule`, that plays in place of the policy. */
  constructor(facts: PolicyFacts, engine: Engine, copies: number, opponent?: OpponentChoice, rule?: string) {
    this.#rule = rule
    this.#facts = facts
    this.#engine = engine
    this.#copies = copies
    this.#opponent = opponent
    this.#key = JSON.stringify([facts.environment, copies])
  }

  /** Evaluates `replica`. Throws the environment's errors, and `network_mismatch` if the environment's spaces do not fit the network. */
  evaluate(replica: ActingReplica, options: EvaluationOptions): Evaluation {
    const { environment } = this.#facts
    const isPlaced = this.#rule !== undefined || environment.options.processes !== undefined || isIsolated(environment, environment.options)
    const mayAddWorkers = this.#canSpread() && !isPlaced && !chosenWorkers.has(this.#key)
    if (!mayAddWorkers) return this.opened().evaluate(replica, options)
    const found = unlessSlow(this.opened().play(replica, options), this.#copies)
    if ('returns' in found) return found
    this.dispose()
    const machine = { cores: availableCores(), memoryBytes: defaultMemoryLimit() }
    chosenWorkers.set(this.#key, workersFor(this.#costInPython() ?? found, this.#copies, machine))
    let hasStepped = false
    const progress: EvaluationProgress = (now) => {
      hasStepped = true
      options.progress?.(now)
    }
    try {
      return this.opened().evaluate(replica, { ...options, progress })
    } catch (error) {
      if (hasStepped) throw error
      // The environment cannot start in several workers, for example because it locks a file.
      this.dispose()
      chosenWorkers.set(this.#key, 1)
      return this.opened().evaluate(replica, options)
    }
  }

  dispose(): void {
    this.#evaluator?.dispose()
    this.#evaluator = null
  }

  /**
   * Whether the copies can be spread over several workers. A vector environment that the user supplies cannot be divided. An external
   * simulator whose options contain `{index}` is not restarted. Remote instances (envs/loading/remote) already wait concurrently.
   */
  #canSpread(): boolean {
    const { id, options } = this.#facts.environment
    if (this.#copies === 1 || hasIndex(options)) return false
    const { vector, isRemote } = findEnvironment(id, options)
    return sourceOf(id).inPython ? vector === undefined : stepsInThreads(id, options) && !isRemote
  }

  /**
   * The step cost that a Python environment measures itself, or null for other environments. Only Python can tell whether its steps compute
   * or wait, and how much memory a worker takes.
   */
  #costInPython(): StepCost | null {
    const { id, options } = this.#facts.environment
    const before = timeDescribedTasks()
    try {
      return findEnvironment(id, options).stepCost ?? null
    } finally {
      timeDescribedTasks(before)
    }
  }

  /** Returns the evaluator, and creates it on first use. */
  opened(): Evaluator {
    this.#evaluator ??= Evaluator.growing(this.#facts, (facts, { rows }) => this.#environments(facts, rows), this.#engine)
    return this.#evaluator
  }

  #environments(facts: PolicyFacts, rows: number | undefined): PlayedVector {
    const { id, options } = facts.environment
    const [{ inPython, kind }, workers] = [sourceOf(id), rows ? 1 : (chosenWorkers.get(this.#key) ?? 1)]
    const placed = {
      ...options,
      ...(inPython && workers > 1 && { processes: workers }),
      // The instances of a process would share Python's global generators, and their draws would depend on the number of workers.
      ...(kind === 'python-file' && this.#canSpread() && { [SEPARATE_RANDOM]: true }),
    }
    const vector = evaluatedInstances(facts.environment, placed, {
      copies: rows ?? this.#copies,
      workers,
      rule: this.#rule,
      wrappers: facts.wrappers,
    })
    return playedVector(facts, vector, this.#opponent)
  }
}

/**
 * Plays the evaluation to its end and returns the result. If most of the first steps are slow, stops and returns the cost of a step
 * instead. A few slow steps do not count, because they may be due to a busy machine.
 */
function unlessSlow(playing: Generator<undefined, Evaluation>, copies: number): Evaluation | StepCost {
  // The first step includes the start of the environments.
  let next = playing.next()
  const [beganMs, usage] = [performance.now(), process.cpuUsage()]
  let [steps, slow, ms] = [0, 0, 0]
  for (; next.done !== true && ms < TIMED_MS; steps++) {
    next = playing.next()
    const beforeMs = ms
    ms = performance.now() - beganMs
    if (ms - beforeMs >= ROUND_TRIP_MS + copies * LEAST_STEP_MS) slow++
  }
  if (next.done !== true && slow > steps / 2)
    return { stepMs: ms / steps / copies, cpuMs: process.cpuUsage(usage).user / 1_000 / steps / copies, workerBytes: USUAL_WORKER_BYTES }
  while (next.done !== true) next = playing.next()
  return next.value
}

/**
 * The Workers port over threads: one thread per shard, and one helper thread for work on large arrays. `stop` ends them all, including
 * learners that are still being built.
 *
 * An environment or algorithm that the user's program registered exists only in this thread. Its learner therefore runs here, and yields to
 * the event loop between updates. Only in that case is the learner's code loaded in this thread.
 */
import { sourceOf } from '../../envs/identity/source.ts'
import { StepPace } from '../../learn/step-pace.ts'
import type { ReplicaEvaluator } from '../../ports/evaluator.ts'
import type { Learner } from '../../ports/learner.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { ProgramSpec } from '../../ports/program.ts'
import type { Workers } from '../../ports/workers.ts'
import { GrapevineError, messageOf, usageError } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import { startLearnerThread } from './learner/learner-thread.ts'
import { startPlanned } from './learner/planned.ts'
import { raiseLearnerThread } from './learner/watched-thread.ts'
import { livesHereOnly, runsInline } from './learner/workload.ts'
import { defaultMemoryLimit } from './memory-watchdog.ts'
import { registerOwn } from './own-network.ts'
import { ThreadCompute } from './threads/compute.ts'
import { ThreadEvaluator } from './threads/evaluator-thread.ts'

/**
 * With `early`, the first learner's thread starts loading now, before its settings are known. `program` creates the learner for a user's
 * training loop.
 */
export function threadWorkers({
  early = false,
  program,
}: {
  readonly early?: boolean
  readonly program?: (spec: ProgramSpec) => Learner
} = {}): Workers {
  const compute = new ThreadCompute()
  const learners: Promise<Learner>[] = []
  const evaluators: ReplicaEvaluator[] = []
  const stopping = new AbortController()
  let raised = early ? raiseLearnerThread() : null
  const nextThread = () => {
    const thread = raised ?? raiseLearnerThread()
    raised = null
    return thread
  }
  return {
    compute,
    memoryBytes: defaultMemoryLimit(),
    learner(settings) {
      const isInline = runsInline(settings)
      const start = (planned: LearnerSettings) =>
        isInline ? inlineLearner(planned) : startLearnerThread(planned, stopping.signal, nextThread())
      const learner = startPlanned(settings, start, stopping.signal)
      learners.push(learner)
      return learner
    },
    ...(program === undefined
      ? {}
      : {
          async program(spec: ProgramSpec) {
            const learner = program(spec)
            learners.push(Promise.resolve(learner))
            return learner
          },
        }),
    evaluator(settings) {
      const evaluator = livesHereOnly(settings) ? inlineEvaluator(settings) : new ThreadEvaluator(settings)
      evaluators.push(evaluator)
      return evaluator
    },
    async stop() {
      stopping.abort(new GrapevineError('stopped', 'local', 'This peer was stopped.'))
      // A failure to build a learner was already reported to the caller of `learner`.
      const stopped = learners.map((learner) => learner.then((built) => built.stop()).catch(() => undefined))
      await Promise.all([raised?.worker.terminate(), ...stopped, ...evaluators.map((evaluator) => evaluator.stop()), compute.stop()])
    },
  }
}

async function inlineLearner(settings: LearnerSettings): Promise<Learner> {
  if (sourceOf(settings.environment.id).kind === 'program') {
    const message = `The custom algorithm ${settings.algorithm.id} learns in this program's thread, and agents need a learner in a thread of its own; use a built-in algorithm, or registerEnv in place of agents.`
    throw usageError(message)
  }
  const [{ InlineLearner }, { createLearner }] = await Promise.all([import('../inline/learner.ts'), import('../../learn/learner.ts')])
  await registerOwn({ ...settings, modules: [] })
  const core = await createLearner(settings)
  return new InlineLearner(core, systemClock, { updateMs: 0, sliceUpdates: 1, steps: new StepPace(settings.maxStepsPerSecond ?? null) })
}

/** Rethrows an environment's own error as `evaluation_failed`, because the original message would not say that an evaluation was ended. */
function explained(error: unknown): never {
  if (error instanceof GrapevineError) throw error
  throw new GrapevineError('evaluation_failed', 'local', `The evaluation was given up because it threw "${messageOf(error)}".`)
}

function inlineEvaluator(settings: LearnerSettings): ReplicaEvaluator {
  const loaded = import('../../learn/evaluate/replica-evaluation.ts').then(
    ({ InlineEvaluator }) => new InlineEvaluator(settings, systemClock),
  )
  return {
    describe: async () => (await loaded).describe(),
    evaluate: async (...call) => (await loaded).evaluate(...call).catch(explained),
    stop: async () => (await loaded).stop(),
  }
}

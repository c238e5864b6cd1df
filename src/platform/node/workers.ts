/**
 * The Workers port over threads: learners each in their own, large passes in one helper. `stop` ends them all, those that are being built, too.
 * An environment or algorithm that this program registered exists in this thread only: its learner runs here, one update at a time between
 * what else the thread has to do. Learners' code is loaded here only then: most daemons start without it.
 */
import { findEnvironment } from '../../envs/registry.ts'
import { sourceOf } from '../../envs/source.ts'
import { isCustomAlgorithm } from '../../learn/algorithms/registry.ts'
import { StepPace } from '../../learn/step-pace.ts'
import type { ReplicaEvaluator } from '../../ports/evaluator.ts'
import type { Learner } from '../../ports/learner.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { ProgramSpec } from '../../ports/program.ts'
import type { Workers } from '../../ports/workers.ts'
import { GrapevineError } from '../../util/errors.ts'
import { systemClock } from './clock.ts'
import { startLearnerThread } from './learner/learner-thread.ts'
import { startPlanned } from './learner/planned.ts'
import { raiseLearnerThread } from './learner/watched-thread.ts'
import { defaultMemoryLimit } from './memory-watchdog.ts'
import { registerOwn } from './modules/own-network.ts'
import { ThreadCompute } from './threads/compute.ts'
import { ThreadEvaluator } from './threads/evaluator-thread.ts'

/** `early`: a thread for the first learner begins to load now, before its settings are known. `program`: makes a learner of the user's program. */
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
      const isInline = isCustomAlgorithm(settings.algorithm.id) || livesHereOnly(settings)
      const learner = startPlanned(settings, (planned) =>
        isInline ? inlineLearner(planned) : startLearnerThread(planned, stopping.signal, nextThread()),
      )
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
      // Who asked for a learner that could not be built was told so.
      const stopped = learners.map((learner) => learner.then((built) => built.stop()).catch(() => undefined))
      await Promise.all([raised?.worker.terminate(), ...stopped, ...evaluators.map((evaluator) => evaluator.stop()), compute.stop()])
    },
  }
}

function livesHereOnly({ environment: { id, options }, modules }: LearnerSettings): boolean {
  if (sourceOf(id).bundled) return false
  const { version } = findEnvironment(id, options)
  return !modules.some((module) => module.version === version)
}

async function inlineLearner(settings: LearnerSettings): Promise<Learner> {
  if (sourceOf(settings.environment.id).kind === 'program') {
    const message = `The custom algorithm ${settings.algorithm.id} learns in this program's thread, and agents need a learner in a thread of its own; use a built-in algorithm, or registerEnv in place of agents.`
    throw new GrapevineError('usage', 'local', message)
  }
  const [{ InlineLearner }, { createLearner }] = await Promise.all([import('../inline/learner.ts'), import('../../learn/learner.ts')])
  await registerOwn({ ...settings, modules: [] })
  const core = await createLearner(settings)
  return new InlineLearner(core, systemClock, { updateMs: 0, sliceUpdates: 1, steps: new StepPace(settings.maxStepsPerSecond ?? null) })
}

function inlineEvaluator(settings: LearnerSettings): ReplicaEvaluator {
  const loaded = import('../../learn/evaluate/replica-evaluation.ts').then(
    ({ InlineEvaluator }) => new InlineEvaluator(settings, systemClock),
  )
  return {
    evaluate: async (replica, seed) => (await loaded).evaluate(replica, seed),
    stop: async () => (await loaded).stop(),
  }
}

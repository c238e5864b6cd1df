/** One run of one learner on one thread. It is planned as `grapevine start` plans it, under a name for which there is no preset. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { withSurvey } from '../../../src/daemon/surveyed.ts'
import { createEngine } from '../../../src/engines/create.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'
import { wrapVector } from '../../../src/envs/wrappers/wrap.ts'
import type { PacedCore } from '../../../src/learn/calls.ts'
import { Evaluator } from '../../../src/learn/evaluate/evaluate.ts'
import { createLearner } from '../../../src/learn/learner.ts'
import { planRun } from '../../../src/peer/joining/create.ts'
import { learnerSettings } from '../../../src/peer/run/run.ts'
import { ownEnvironment } from '../../../src/platform/node/preflight/own-environment.ts'
import type { LearnerSettings } from '../../../src/ports/learner-settings.ts'
import type { NewRun } from '../../../src/settings/new-run.ts'
import { resolveSettings } from '../../../src/settings/settings.ts'
import { seededRandom } from '../../../src/util/random.ts'
import { scratchFolder } from '../../../test/support/scratch.ts'
import { CpuWatch, descendants } from '../measures/cpu.ts'
import { evaluationSeed, replicaOf } from '../measures/learner.ts'
import type { Result, Run } from '../runner/study.ts'

/** `env` is an id, or a file of ../tasks that begins with "./". `episodes` are those of the last evaluation; the others have a quarter. */
export interface SlowRun extends Run<'env' | 'steps' | 'episodes' | 'flags'> {
  /** The number of greedy evaluations, at equal distances. */
  readonly evaluations: number
  /** The time limit of evaluations, where the environment has none. */
  readonly maxEpisodeSteps?: number
  /** Whether the learner may use kernels whose results depend on the machine. */
  readonly fastest?: boolean
}

const EVALUATED_SIDE_BY_SIDE = 4

export async function measure(run: SlowRun): Promise<Result> {
  const { maxEpisodeSteps } = run
  const settings = await planned(run)
  const { id, options } = settings.environment
  const limited = { ...options, ...(maxEpisodeSteps && { maxEpisodeSteps }) }
  const vector = wrapVector(makeVectorEnv(id, EVALUATED_SIDE_BY_SIDE, limited), settings.wrappers)
  const curve = new Curve(run, new Evaluator(vector, settings.network, await createEngine('wasm', { deterministic: true })))
  const figures = await train(settings, curve)
  vector.close()
  return { figures: { greedy: curve.points.at(-1)![1], ...figures }, curve: curve.points }
}

async function planned(run: SlowRun): Promise<LearnerSettings> {
  const { steps, seed } = run
  const { flags, modules } = await flagsOf(run)
  const start = { command: 'start', addresses: [], file: null, modules, randomSeed: 0 } as const
  const peer = await withSurvey(resolveSettings({ ...start, flags: { ...flags, until: `steps=${steps}` } }))
  const { experience: _, ...plan } = planRun((peer.run as { newRun: NewRun }).newRun, seededRandom(seed), 'suite')
  return { ...learnerSettings(plan, peer, 'suite', false), deterministic: !run.fastest }
}

async function flagsOf({ env, steps, seed, flags }: SlowRun) {
  const own = await ownEnvironment(unnamed(env))
  const { set = [], plain = [] } = Object.groupBy(Object.entries(flags), ([name]) => (name.startsWith('set.') ? 'set' : 'plain'))
  const assigned = [`horizonSteps=${steps}`, ...set.map((pair) => pair.join('=').slice('set.'.length))]
  return { flags: { ...Object.fromEntries(plain), env: own?.id ?? env, seed, set: assigned }, modules: own === null ? [] : [own.module] }
}

class Curve {
  readonly points: [steps: number, greedy: number, seconds: number][] = []
  readonly #run: SlowRun
  readonly #evaluator: Evaluator

  constructor(run: SlowRun, evaluator: Evaluator) {
    this.#run = run
    this.#evaluator = evaluator
  }

  /** Steps of the next evaluation; infinite after the last. */
  get due(): number {
    const { evaluations, steps } = this.#run
    return this.points.length < evaluations ? ((this.points.length + 1) / evaluations) * steps : Infinity
  }

  add(learner: PacedCore, seconds: number): void {
    const { steps, episodes, seed } = this.#run
    const options = {
      episodes: this.due === steps ? episodes : Math.ceil(episodes / 4),
      deterministic: true,
      seed: evaluationSeed(seed, this.points.length),
    }
    this.points.push([Math.round(this.due), this.#evaluator.evaluate(replicaOf(learner), options).mean, seconds])
  }
}

async function train(settings: LearnerSettings, curve: Curve): Promise<Result['figures']> {
  const learner = await createLearner(settings)
  const watch = new CpuWatch(descendants())
  while (curve.due < Infinity) {
    while (learner.steps < curve.due) learner.update()
    watch.without(() => curve.add(learner, watch.seconds))
  }
  const figures = { cpuSeconds: watch.seconds, megabytes: process.resourceUsage().maxRSS / 1_024 }
  learner.dispose()
  return figures
}

/** The path of a module with this environment, under a name that no preset has. */
function unnamed(env: string): string {
  if (env.startsWith('./')) return join(import.meta.dirname, '../tasks', env)
  const inPython = env.startsWith('gym:')
  const id = JSON.stringify(env.replace(/^gym:/, ''))
  const path = join(scratchFolder(), inPython ? 'task.py' : 'task.mjs')
  const registry = JSON.stringify(import.meta.resolve('../../../src/envs/registry.ts'))
  const lines = inPython
    ? ['import gymnasium', `def make(): return gymnasium.make(${id})`]
    : [
        `import { findEnvironment, makeEnv } from ${registry}`,
        `export const { maxEpisodeSteps } = findEnvironment(${id})`,
        `export const make = () => makeEnv(${id})`,
      ]
  writeFileSync(path, `${lines.join('\n')}\n`)
  return path
}

/**
 * CPU time of Grapevine's training loop and of compiled JAX (rejax and gymnax) on equal work, on one thread each, without compilation. a and b are SAC,
 * the others PPO. The sides wide and avx2 force that build of the kernels.
 * --python needs scripts/bench/vs-jax/requirements.txt. CPU seconds above wall seconds mean that a second thread was at work.
 */
import type { KernelBuild } from '../../src/engines/wasm/kernels/load.ts'
import { setKernelRanking } from '../../src/engines/wasm/kernels/ranking.ts'
import { evaluatorFor } from '../../src/learn/evaluate/replica-evaluation.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { CpuWatch } from './measures/cpu.ts'
import { replicaOf } from './measures/learner.ts'
import { ask, requirePython } from './python/program.ts'
import type { Result, Run, Study } from './runner/study.ts'
import { CASES, type Case, planOf, withSteps } from './vs-jax/cases.ts'

export const study: Study<Run<'episodes' | 'python'> & Case & { readonly isJax?: true; readonly kernels?: KernelBuild }> = {
  setup: { episodes: 100, python: 'python3' },
  tasks: CASES,
  sides: { jax: { isJax: true }, grapevine: {}, wide: { kernels: 'wide' }, avx2: { kernels: 'avx2' } },
  defaultSides: ['jax', 'grapevine'],
  seeds: { first: 1, count: 3 },
  figure: { name: 'cpuSeconds', better: 'lower' },
  async measure({ isJax, kernels, python, seed, episodes, ...given }) {
    const work = withSteps(given, given.steps)
    if (kernels !== undefined) setKernelRanking([kernels])
    if (!isJax) return ours(work, seed, episodes)
    return { figures: (await ask(await requirePython(python, 'vs-jax/serve.py'), { work, seed, episodes })) as Result['figures'] }
  },
  derive(rows) {
    const work = new Set(
      rows.flatMap(({ results }) => results.map(({ figures }) => `${figures.steps} steps with ${figures.updates} updates`)),
    )
    if (work.size > 1) throw new Error(`The work of ${rows[0]!.task} is not equal: ${[...work].join(', and ')}.`)
    return rows
  },
}

async function ours(work: Case, seed: number, episodes: number): Promise<Result> {
  const { settings, from, evaluateAt } = planOf(work, seed)
  const learner = await createLearner(settings)
  const learnUntil = (end: number): void => {
    while (learner.steps < end) learner.update()
  }
  learnUntil(from)
  const [first, updates, watch, beganMs] = [learner.steps, learner.updates, new CpuWatch(), performance.now()]
  learnUntil(evaluateAt)
  const replica = replicaOf(learner)
  learnUntil(first + work.steps)
  const cost = { cpuSeconds: watch.seconds, seconds: (performance.now() - beganMs) / 1_000 }
  const { mean } = (await evaluatorFor(settings)).evaluate(replica, { episodes, deterministic: false, seed: 0 })
  return {
    figures: {
      steps: learner.steps - first,
      updates: learner.updates - updates,
      ...cost,
      returnMean: mean,
      megabytes: process.resourceUsage().maxRSS / 1_024,
    },
  }
}

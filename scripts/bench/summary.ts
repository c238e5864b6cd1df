/**
 * Whether `policy.summary.learned` is `right`. The `truth` is whether the policy beats random and constant actions by three standard errors, in episodes
 * that the script plays itself. The deaf tasks ignore their actions. It needs Gymnasium with MuJoCo and Box2D, and minatar.
 */
import type { Study } from './runner/study.ts'
import { measure, type SummaryRun, TASKS } from './summary/measure.ts'

const deaf = (env: string) => ({ env: `deaf:${env}`, steps: 20_000, episodes: 100 })

export const study: Study<SummaryRun> = {
  setup: { python: 'python3', baselines: true },
  tasks: {
    ...TASKS,
    'short-sighted-Stock': { ...TASKS.Stock, keywords: { gamma: 0.9 } },
    ...Object.fromEntries(
      ['CartPole-v1', 'Pendulum-v1', 'FrozenLake-v1', 'Reacher-v5', 'Blackjack-v1', 'stock:Stock', 'dial:Dial'].map((env) => [
        `deaf-${env}`,
        deaf(env),
      ]),
    ),
  },
  seeds: { first: 1, count: 1 },
  figure: { name: 'right', better: 'higher' },
  measure,
  overall(rows) {
    const all = rows.flatMap(({ results }) => results)
    return { text: `The summary is right in ${all.filter(({ figures }) => figures.right === 1).length} of ${all.length} runs.` }
  },
}

/**
 * PPO beside SAC where a step takes 20 ms: the time to a return, for one peer and for four, with one simulator each. The environments run at
 * full speed, and the time is computed from steps and CPU time. Every peer is charged for all updates, as with shared replay. The return is
 * the one with which the weaker algorithm ends, so both reach it. It needs Box2D and public/requirements.txt in python3.
 */
import { mean } from './runner/statistics.ts'
import type { Row, Study } from './runner/study.ts'
import { measure, type SlowRun } from './slow/measure.ts'

const STEP_SECONDS = 0.02
const PEERS = [1, 4]

export const study: Study<SlowRun> = {
  setup: { steps: 10_000, episodes: 8, evaluations: 8, fastest: true, flags: {} },
  tasks: {
    HalfCheetah: { env: 'gym:HalfCheetah-v5', episodes: 4 },
    Hopper: { env: 'gym:Hopper-v5' },
    Walker2d: { env: 'gym:Walker2d-v5' },
    Reacher: { env: 'gym:Reacher-v5', episodes: 32 },
    Pendulum: { env: 'Pendulum-v1', episodes: 64 },
    Lander: { env: 'gym:LunarLanderContinuous-v3' },
    Aircraft: { env: 'gym:jsbgym:C172-HeadingControlTask-Shaping.STANDARD-NoFG-v0', episodes: 4 },
    Sailboat: { env: 'gym:gym_sailing:Sailboat-v0', episodes: 4 },
  },
  sides: {
    ppo: { flags: { algo: 'ppo' } },
    'ppo-10': { flags: { algo: 'ppo', 'set.epochs': '10' } },
    sac: { flags: { algo: 'sac' } },
    'sac-2': { flags: { algo: 'sac', 'set.updatesPerStep': '2' } },
  },
  seeds: { first: 1, count: 2 },
  figure: { name: 'greedy', better: 'higher' },
  measure,
  overall(rows) {
    const head = ['task', 'return to reach', ...new Set(rows.map(({ side }) => side))]
    const cells = [...Map.groupBy(rows, ({ task }) => task)].map(([task, sides]) => {
      const algorithms = [...Map.groupBy(sides, ({ side }) => side.split('-')[0]).values()]
      const target = Math.min(...algorithms.map((variants) => Math.max(...variants.map(finalReturn))))
      const times = (row: Row): string => PEERS.map((peers) => secondsTo(target, row, peers)?.toFixed(0) ?? '-').join(', ')
      return [task, shown(target), ...sides.map((row) => `${times(row)} (${shown(finalReturn(row))})`)]
    })
    const table = [head, head.map(() => '---'), ...cells].map((row) => `| ${row.join(' | ')} |`).join('\n')
    return { text: `Seconds for one peer and for four, and in brackets the final return.\n\n${table}` }
  },
}

function shown(value: number): string {
  return value.toLocaleString('en-US', { maximumSignificantDigits: 3 })
}

function meanCurve({ results }: Row): { readonly steps: number; readonly greedy: number; readonly cpuSeconds: number }[] {
  const curves = results.map(({ curve }) => curve!)
  return curves[0]!.map(([steps], i) => ({
    steps,
    greedy: mean(curves.map((curve) => curve[i]![1])),
    cpuSeconds: mean(curves.map((curve) => curve[i]![2]!)),
  }))
}

function finalReturn(row: Row): number {
  return meanCurve(row).at(-1)!.greedy
}

/** The time of the evaluation from which the mean curve stays at `target` or above. Undefined if the curve ends below. */
function secondsTo(target: number, row: Row, peers: number): number | undefined {
  const curve = meanCurve(row)
  const point = curve[curve.findLastIndex(({ greedy }) => greedy < target) + 1]
  return point && (point.steps * STEP_SECONDS) / peers + point.cpuSeconds
}

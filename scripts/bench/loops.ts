/**
 * What a swarm gains a training loop of Stable-Baselines3: the mean training return by steps per process. One process has rl-zoo3's learning rate, half
 * of it or twice it, and the swarm has rl-zoo3's. lander and cartpole are learned by PPO, and pendulum by SAC. `seconds` is the wall time
 * until the return first reaches `threshold`, interpolated between two points.
 */
import { useBuiltPackage } from './python/package.ts'
import { nextLine, requirePython } from './python/program.ts'
import { mean } from './runner/statistics.ts'
import type { Run, Study } from './runner/study.ts'

/** Lines that study.py prints in a run. */
const POINTS = 10

interface LoopRun extends Run<'peers' | 'steps' | 'python'> {
  readonly task: string
  readonly rate: number
  readonly threshold: number
}

export const study: Study<LoopRun> = {
  setup: { python: 'python3', rate: 1 },
  tasks: {
    lander: { task: 'lander', steps: 200_000, threshold: 0 },
    pendulum: { task: 'pendulum', steps: 20_000, threshold: -250 },
    cartpole: { task: 'cartpole', steps: 20_000, threshold: 200 },
  },
  defaultTasks: ['lander', 'pendulum'],
  sides: {
    alone: { peers: 1 },
    'half-rate': { peers: 1, rate: 0.5 },
    'double-rate': { peers: 1, rate: 2 },
    swarm: {},
  },
  peers: [4],
  seeds: { first: 1, count: 3 },
  figure: { name: 'finalReturn', better: 'higher' },
  async measure({ task, steps, seed, peers, rate, python, threshold }) {
    await useBuiltPackage()
    const start = (own: number, ...join: string[]) => requirePython(python, 'python/study.py', [task, own, steps, rate, ...join])
    const creator = await (peers === 1 ? start(seed) : start(1_000 * seed, 'start'))
    // The environments of a process take the seeds that follow its own.
    const joiners = Array.from({ length: peers - 1 }, (_, i) => start(1_000 * seed + 20 * (i + 1), JSON.parse(creator.first)))
    const all = [creator, ...(await Promise.all(joiners))]
    // All begin now, or a joiner would count the creator's head start as its own gain.
    for (const { child } of all) child.stdin.end()
    const [beganMs, curve] = [performance.now(), [] as [steps: number, value: number, seconds: number][]]
    for (let i = 0; i < POINTS; i++) {
      const points = await Promise.all(all.map((program) => nextLine<[number, number | null]>(program)))
      if (points.every(([, value]) => value !== null))
        curve.push([points[0]![0], mean(points.map(([, value]) => value!)), (performance.now() - beganMs) / 1_000])
    }
    // Their output ends when they exit.
    await Promise.all(all.map(({ lines }) => lines.next()))
    const [, finalReturn = Number.NaN, allSeconds = Number.NaN] = curve.at(-1) ?? []
    return { figures: { ...Object.fromEntries(curve.slice(0, -1)), finalReturn, seconds: secondsTo(threshold, curve), allSeconds }, curve }
  },
}

function secondsTo(threshold: number, curve: readonly (readonly [number, number, number])[]): number {
  const at = curve.findIndex(([, value]) => value >= threshold)
  if (at <= 0) return curve[at]?.[2] ?? Infinity
  const [[, low, from], [, high, to]] = [curve[at - 1]!, curve[at]!]
  return from + ((to - from) * (threshold - low)) / (high - low)
}

/**
 * What a swarm gains a training loop of Stable-Baselines3: the mean training return by steps per process. One process has rl-zoo3's learning rate, half
 * of it or twice it, and the swarm has rl-zoo3's. lander is learned by PPO and pendulum by SAC.
 */
import { nextLine, requirePython } from './python/program.ts'
import { mean } from './runner/statistics.ts'
import type { Run, Study } from './runner/study.ts'

/** Lines that study.py prints in a run. */
const POINTS = 10

export const study: Study<Run<'peers' | 'steps' | 'python'> & { readonly task: string; readonly rate: number }> = {
  setup: { python: 'python3', rate: 1 },
  tasks: { lander: { task: 'lander', steps: 200_000 }, pendulum: { task: 'pendulum', steps: 20_000 } },
  sides: { alone: { peers: 1 }, 'half-rate': { peers: 1, rate: 0.5 }, 'double-rate': { peers: 1, rate: 2 }, swarm: {} },
  peers: [4],
  seeds: { first: 1, count: 3 },
  figure: { name: 'finalReturn', better: 'higher' },
  async measure({ task, steps, seed, peers, rate, python }) {
    const start = (own: number, ...join: string[]) => requirePython(python, 'python/study.py', [task, own, steps, rate, ...join])
    const creator = await (peers === 1 ? start(seed) : start(1_000 * seed, 'start'))
    // The environments of a process take the seeds that follow its own.
    const joiners = Array.from({ length: peers - 1 }, (_, i) => start(1_000 * seed + 20 * (i + 1), JSON.parse(creator.first)))
    const all = [creator, ...(await Promise.all(joiners))]
    // All begin now, or a joiner would count the creator's head start as its own gain.
    for (const { child } of all) child.stdin.end()
    const curve: [number, number][] = []
    for (let i = 0; i < POINTS; i++) {
      const points = await Promise.all(all.map((program) => nextLine<[number, number | null]>(program)))
      if (points.every(([, value]) => value !== null)) curve.push([points[0]![0], mean(points.map(([, value]) => value!))])
    }
    // Their output ends when they exit.
    await Promise.all(all.map(({ lines }) => lines.next()))
    return { figures: { ...Object.fromEntries(curve.slice(0, -1)), finalReturn: curve.at(-1)?.[1] ?? Number.NaN }, curve }
  },
}

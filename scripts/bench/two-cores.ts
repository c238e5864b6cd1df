/**
 * Real processes with the general defaults, each on a core of its own, and equally many steps in all: wall time from the first step to the last, and
 * until a return is sustained. It needs taskset, MuJoCo, ale-py and idle cores; the side `namespaces`, on two ends of a veth pair, also root.
 */

import { LISTEN, type Namespaces, withNamespaces } from './measures/namespaces.ts'
import { type WallTimeRun, wallTime } from './measures/wall-time.ts'
import type { Study } from './runner/study.ts'

export const study: Study<WallTimeRun & { readonly inNamespaces?: true }> = {
  setup: { algo: 'ppo', episodes: 1, flags: { preset: 'modern' } },
  tasks: {
    HalfCheetah: { env: 'gym:HalfCheetah-v5', steps: 2_400_000, evalEvery: 40_000, threshold: 5_000 },
    Asterix: { env: 'MinAtar/Asterix-v0', steps: 4_000_000, evalEvery: 64_000, episodes: 8, threshold: 20 },
    // The beginning of a run that is long enough to learn.
    Pong: { env: 'gym:PongNoFrameskip-v4', steps: 80_000, evalEvery: 16_000, threshold: 18, flags: { 'set.horizonSteps': '1000000' } },
  },
  sides: { one: { peers: 1 }, two: { peers: 2 }, namespaces: { peers: 2, inNamespaces: true, flags: LISTEN } },
  defaultSides: ['one', 'two'],
  seeds: { first: 1, count: 3 },
  figure: { name: 'allSeconds', better: 'lower' },
  measure(run) {
    const flags = { 'set.horizonSteps': String(run.steps), 'set.horizonCounts': 'total', ...run.flags }
    const timed = (namespaces?: Namespaces) => {
      const prefixes = [0, 1].map((i) => [...(namespaces?.prefix(i) ?? []), 'taskset', '-c', String(i)])
      return wallTime({ ...run, flags, prefixes, steps: run.steps / run.peers, evalEvery: run.evalEvery / run.peers })
    }
    return run.inNamespaces ? withNamespaces(timed) : timed()
  },
}

/**
 * Real processes with the general defaults, each on a core of its own, and equally many steps in all: wall time from the first step to the last, and
 * until a return is sustained. It needs taskset, MuJoCo, ale-py and idle cores; the side `namespaces` also root.
 *
 * `stepsPerSecond` is that of each peer. Its ceiling is the side `separate`: half of the steps, beside an unconnected run on the other core.
 */

import { withDaemons } from './measures/daemons.ts'
import { LISTEN, type Namespaces, withNamespaces } from './measures/namespaces.ts'
import { type WallTimeRun, wallTime } from './measures/wall-time.ts'
import type { Study } from './runner/study.ts'

export const study: Study<WallTimeRun & { readonly inNamespaces?: true; readonly isSeparate?: true }> = {
  setup: { algo: 'ppo', episodes: 1, flags: { preset: 'modern' } },
  tasks: {
    HalfCheetah: { env: 'gym:HalfCheetah-v5', steps: 2_400_000, evalEvery: 40_000, threshold: 5_000 },
    Asterix: { env: 'MinAtar/Asterix-v0', steps: 4_000_000, evalEvery: 64_000, episodes: 8, threshold: 20 },
    Breakout: { env: './scripts/bench/tasks/breakout.ts', steps: 600_000, evalEvery: 30_000, episodes: 8, threshold: 8 },
    // The beginning of a run that is long enough to learn.
    Pong: { env: 'gym:PongNoFrameskip-v4', steps: 80_000, evalEvery: 16_000, threshold: 18, flags: { 'set.horizonSteps': '1000000' } },
  },
  sides: {
    one: { peers: 1 },
    separate: { peers: 2, isSeparate: true },
    two: { peers: 2 },
    namespaces: { peers: 2, inNamespaces: true, flags: LISTEN },
  },
  defaultSides: ['one', 'separate', 'two'],
  seeds: { first: 1, count: 3 },
  figure: { name: 'allSeconds', better: 'lower' },
  measure(run) {
    const flags = { 'set.horizonSteps': String(run.steps), 'set.horizonCounts': 'total', ...run.flags }
    const timed = async (namespaces?: Namespaces) => {
      const prefixes = [0, 1].map((i) => [...(namespaces?.prefix(i) ?? []), 'taskset', '-c', String(i)])
      const each = { ...run, flags, prefixes, steps: run.steps / run.peers, evalEvery: run.evalEvery / run.peers }
      if (!run.isSeparate) return wallTime(each)
      const other = { ...each, peers: 1, prefixes: prefixes.slice(1), flags: { algo: run.algo, ...flags } }
      return withDaemons(other, () => wallTime({ ...each, peers: 1 }))
    }
    return run.inNamespaces ? withNamespaces(timed) : timed()
  },
}

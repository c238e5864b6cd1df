/**
 * Real processes with the defaults on custom Python environments, each on a core of its own, and equally many steps in all: wall time from the first
 * step to the last, and until a return is sustained. It needs taskset, MuJoCo, minatar and idle cores; the side `namespaces` also root.
 *
 * `stepsPerSecond` is that of each peer. Its ceiling is the side `separate`: half of the steps, beside an unconnected run on the other core.
 */

import { withDaemons } from './measures/daemons.ts'
import { LISTEN, type Namespaces, withNamespaces } from './measures/namespaces.ts'
import { type WallTimeRun, wallTime } from './measures/wall-time.ts'
import type { Study } from './runner/study.ts'

const BEGINNING = { steps: 300_000, evalEvery: 100_000, episodes: 2, threshold: 0, flags: { 'set.horizonSteps': '10000000' } }

export const study: Study<WallTimeRun & { readonly inNamespaces?: true; readonly isSeparate?: true }> = {
  setup: { algo: 'ppo', flags: {} },
  tasks: {
    HalfCheetah: { env: './scripts/bench/tasks/cheetah.py', steps: 240_000, evalEvery: 8_000, episodes: 1, threshold: 2_500 },
    Breakout: { env: './scripts/bench/tasks/minatar_breakout.py', steps: 240_000, evalEvery: 8_000, episodes: 8, threshold: 5 },
    // The beginnings of runs of 10M steps, whose rollouts are longer.
    'long-HalfCheetah': { env: './scripts/bench/tasks/cheetah.py', ...BEGINNING },
    'long-Breakout': { env: './scripts/bench/tasks/minatar_breakout.py', ...BEGINNING },
  },
  defaultTasks: ['HalfCheetah', 'Breakout'],
  sides: {
    one: { peers: 1 },
    separate: { peers: 2, isSeparate: true },
    two: { peers: 2 },
    namespaces: { peers: 2, inNamespaces: true, flags: LISTEN },
  },
  defaultSides: ['one', 'separate', 'two'],
  seeds: { first: 1, count: 10 },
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

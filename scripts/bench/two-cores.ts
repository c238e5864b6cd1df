/**
 * Real processes with the general defaults, each on a core of its own, and equally many steps in all: wall time from the first step to the last, and
 * until a return is sustained. It needs taskset, MuJoCo, ale-py and idle cores; the side `namespaces`, on two ends of a veth pair, also root.
 */
import { execFileSync } from 'node:child_process'
import { type WallTimeRun, wallTime } from './measures/wall-time.ts'
import type { Study } from './runner/study.ts'

export const study: Study<WallTimeRun & { readonly inNamespaces?: true }> = {
  setup: { algo: 'ppo', episodes: 1, flags: { preset: 'modern' } },
  tasks: {
    HalfCheetah: { env: 'gym:HalfCheetah-v5', steps: 2_400_000, evalEvery: 40_000, threshold: 5_000 },
    Asterix: { env: 'MinAtar/Asterix-v0', steps: 4_000_000, evalEvery: 64_000, episodes: 8, threshold: 20 },
    // The beginning of a run that is long enough to learn.
    Pong: { env: 'gym:PongNoFrameskip-v4', steps: 64_000, evalEvery: 16_000, threshold: 18, flags: { 'set.horizonSteps': '1000000' } },
  },
  sides: { one: { peers: 1 }, two: { peers: 2 }, namespaces: { peers: 2, inNamespaces: true, flags: { listen: '/ip4/0.0.0.0/tcp/0' } } },
  defaultSides: ['one', 'two'],
  seeds: { first: 1, count: 3 },
  figure: { name: 'allSeconds', better: 'lower' },
  async measure(run) {
    const names = run.inNamespaces ? [0, 1].map((i) => `grapevine-${process.pid}-${i}`) : []
    const prefixes = [0, 1].map((i) => [...(run.inNamespaces ? ['ip', 'netns', 'exec', names[i]!] : []), 'taskset', '-c', String(i)])
    const flags = { 'set.horizonSteps': String(run.steps), 'set.horizonCounts': 'total', ...run.flags }
    for (const name of names) ip(`netns add ${name}`)
    try {
      if (run.inNamespaces) ip(`-n ${names[0]} link add wire type veth peer name wire netns ${names[1]}`)
      for (const [i, name] of names.entries())
        for (const command of [`address add 10.77.0.${i + 1}/24 dev wire`, 'link set wire up', 'link set lo up'])
          ip(`-n ${name} ${command}`)
      return await wallTime({ ...run, flags, prefixes, steps: run.steps / run.peers, evalEvery: run.evalEvery / run.peers })
    } finally {
      for (const name of names) ip(`netns delete ${name}`)
    }
  },
}

function ip(words: string): void {
  execFileSync('ip', words.split(' '))
}

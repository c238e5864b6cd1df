/**
 * The time and memory of a simulation by its number of peers: PPO's general defaults on Pendulum, in lock step. `megabytes` is the process's
 * peak resident memory. `liveEach` is what a peer holds after a garbage collection, in JavaScript's heap and in arrays, without the engine's
 * memory; `heapEach` is the heap's part of that. Both are in megabytes, beyond what the process holds after a simulation of two peers.
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { resolveSimulation } from '../../src/sim/options.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import type { Run, Study } from './runner/study.ts'

type CrowdRun = Run<'algo' | 'env' | 'peers' | 'steps' | 'flags'>

export const study: Study<CrowdRun> = {
  setup: { algo: 'ppo', env: 'Pendulum-v1', steps: 400, flags: { preset: 'modern' } },
  peers: [8, 32, 256],
  seeds: { first: 1_000, count: 1 },
  figure: { name: 'megabytes', better: 'lower' },
  async measure(run) {
    await simulated({ ...run, peers: 2 })
    const [before, beganAtMs] = [live(), performance.now()]
    const after = await simulated(run)
    const each = (part: keyof typeof after): number => (after[part] - before[part]) / run.peers / 1e6
    return {
      figures: {
        seconds: (performance.now() - beganAtMs) / 1_000,
        megabytes: (1_024 * process.resourceUsage().maxRSS) / 1e6,
        liveEach: each('heapUsed') + each('arrayBuffers'),
        heapEach: each('heapUsed'),
      },
    }
  },
}

/** Returns the memory that is in use at the simulation's end. */
async function simulated({ algo, env, peers, steps, seed, flags }: CrowdRun): Promise<NodeJS.MemoryUsage> {
  const entries = Object.entries(flags)
  const set = entries.flatMap(([name, value]) => (name.startsWith('set.') ? `${name.slice('set.'.length)}=${value}` : []))
  const others = Object.fromEntries(entries.filter(([name]) => !name.startsWith('set.')))
  let used!: NodeJS.MemoryUsage
  await runSimulation(resolveSimulation({ ...others, algo, env, seed, nodes: peers, set }, [], { steps }), {
    onEnd() {
      used = live()
    },
  })
  return used
}

function live(): NodeJS.MemoryUsage {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  // Arrays are freed one collection late.
  collect()
  collect()
  return process.memoryUsage()
}

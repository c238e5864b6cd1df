/**
 * The simulated gain in steps per second of a group, in a run of 100M steps at 3,000 steps a second for each peer. Iterations take that run's time and
 * have its all-reduces, but hold few samples, so there is no return. Each member is charged the CPU time of its all-reduces, as cooperation/group-time.ts
 * has it from real processes. `gain` is that of the largest group, which has `members` peers.
 */
import { allReduceOf, type Link } from '../../src/cooperation/group-time.ts'
import { peerStatus } from '../../src/peer/status.ts'
import type { SimulatedNode } from '../../src/sim/node.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import type { Run, Study } from './runner/study.ts'

/** The rollout of a run of 100M steps, at 3 steps a millisecond. */
const ITERATION_MS = 16_384 / 3
const SET = ['policyLag=1', 'environments=16', 'rolloutLength=16', 'batchSize=128', 'epochs=4', 'layers=64,64']
/** The model's parameters, and an iteration's messages with and without a gradient. */
const SIZE = { values: 9_500, gradients: 8, others: 2 }
/** The simulated time, in iterations of one peer. */
const ITERATIONS = 10

export const study: Study<Run<'peers'> & Link> = {
  setup: {},
  sides: { lan: { latencyMs: 0.5, msPerByte: 8e-6 }, internet: { latencyMs: 40, msPerByte: 4e-4 } },
  peers: [2, 4, 8, 16],
  seeds: { first: 1, count: 1 },
  figure: { name: 'gain', better: 'higher' },
  async measure({ peers, seed, ...link }) {
    const cpuMs = SIZE.gradients * allReduceOf(peers, SIZE.values, link).cpuMs + SIZE.others * allReduceOf(peers, 0, link).cpuMs
    const settings = resolveSimulation({
      ...{
        env: 'Pendulum-v1',
        algo: 'ppo',
        preset: 'modern',
        outer: 'rounds',
        period: 1,
        set: SET,
        nodes: peers,
        seed,
        rounds: ITERATIONS,
      },
      ...{ latency: `${link.latencyMs}ms`, bandwidth: `${Math.round(0.008 / link.msPerByte)}Mbit/s` },
      'update-time': `${Math.round(ITERATION_MS + peers * cpuMs)}ms`,
    })
    const nodes: SimulatedNode[] = []
    let figures = {}
    const onRound = () => {
      const groups = nodes.flatMap(({ peer, network, clock }) => peerStatus(peer!, { network: network!, clock }, 0).group ?? [])
      const [largest] = groups.sort((a, b) => b.peers - a.peers)
      const gain = ((largest?.speedup?.factor ?? Number.NaN) * ITERATION_MS) / settings.updateMs
      figures = { gain, members: largest?.peers ?? 1 }
    }
    await runSimulation(settings, { onSwarm: (all) => nodes.push(...all), onRound })
    return { figures }
  },
}

/**
 * The simulated gain in steps per second of hosts with 16 cores, over one such host. Peers, protocol, plan and sizes are the real ones.
 * Learners only take the time that was measured for HalfCheetah (simulator/costed-core.ts), so there is no return. `members` is the size of
 * the first host's group, and `rollout` that of its last iteration.
 */
import type { Link } from '../../src/cooperation/group-time.ts'
import { GradientAveraging } from '../../src/peer/gradients/gradients.ts'
import { createRun } from '../../src/peer/joining/create.ts'
import type { NewRun } from '../../src/settings/new-run.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { freeSwarm } from '../../src/sim/free.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import type { Run, Study } from './runner/study.ts'
import { CostedCore, STEPS_PER_MS, UPDATE_MS } from './simulator/costed-core.ts'

/** The network has 40,603 parameters, about as many as HalfCheetah's in a long run. */
const RUN = { env: 'Pendulum-v1', algo: 'ppo', preset: 'modern', outer: 'rounds', 'update-time': `${UPDATE_MS}ms` }

export const study: Study<Run<'peers' | 'limit'> & Link & { readonly budget: readonly string[]; readonly lag: number }> = {
  setup: { lag: 1 },
  tasks: {
    night: { budget: ['horizonSeconds=28800'], limit: 60 },
    '10M': { budget: ['horizonSteps=10000000', 'horizonCounts=total'], limit: 15 },
  },
  sides: {
    lan: { latencyMs: 0.5, msPerByte: 8e-6 },
    internet: { latencyMs: 40, msPerByte: 8e-5 },
    'internet-no-lag': { latencyMs: 40, msPerByte: 8e-5, lag: 0 },
  },
  peers: [8],
  seeds: { first: 1, count: 1 },
  figure: { name: 'gain', better: 'higher' },
  async measure({ peers, seed, budget, lag, limit, ...link }) {
    const settings = resolveSimulation({
      ...{ ...RUN, set: ['layers=140,140', `policyLag=${lag}`, ...budget], nodes: peers, seed },
      ...{ latency: `${link.latencyMs}ms`, bandwidth: `${Math.round(0.008 / link.msPerByte)}Mbit/s` },
    })
    const clock = new VirtualClock()
    const cores: CostedCore[] = []
    const { nodes } = await freeSwarm({
      ...{ clock, settings, seed, between: null, emit() {}, onFault() {} },
      makeCore: async (ofLearner) => cores[cores.push(new CostedCore(ofLearner, clock, peers, link)) - 1]!,
      createRun: (ports) => createRun(settings.peer, (settings.peer.run as { newRun: NewRun }).newRun, ports),
      prepare: async (node, { learner }) => cores[node]!.serve(learner),
    })
    // The first `limit` seconds do not count.
    await clock.run(1_000 * limit)
    const first = cores[0]!.ended
    await clock.run(1_000 * limit)
    const last = cores[0]!.ended
    const members = 1 + nodes[0]!.peer!.way(GradientAveraging)!.otherMembers().length
    return { figures: { gain: (last.steps - first.steps) / (last.atMs - first.atMs) / STEPS_PER_MS, members, rollout: last.rollout } }
  },
}

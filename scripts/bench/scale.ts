/**
 * Swarms of any size, created with `--expect`. A run of 1,000 peers takes ten minutes or more.
 *
 *   cost       simulated: bytes, messages and CPU time of a peer a minute, and the time until a killed peer is noticed
 *   changes    simulated: the bytes a second that a peer sends in the gossip of changes, at its shortest rounds
 *   steps      simulated at one round a second: steps of each peer until A2C solves CartPole-v1
 *   processes  real daemons (give --peers 40): how many join, how soon, and how many average in the minute after
 */
import { simulate } from './measures/simulated.ts'
import type { Run, Study } from './runner/study.ts'
import { changesOf } from './scale/changes.ts'
import { costOf } from './scale/cost.ts'
import { processesOf } from './scale/processes.ts'

export const study: Study<Run<'peers'> & { readonly part: 'cost' | 'changes' | 'steps' | 'processes' }> = {
  setup: {},
  tasks: { cost: { part: 'cost' }, changes: { part: 'changes' }, steps: { part: 'steps' }, processes: { part: 'processes' } },
  defaultTasks: ['cost', 'steps'],
  peers: [10, 20, 100, 1_000],
  seeds: { first: 1, count: 3 },
  figure: { name: 'steps', better: 'lower' },
  async measure({ part, peers, seed }) {
    if (part !== 'steps') return { figures: await { cost: costOf, changes: changesOf, processes: processesOf }[part](peers, seed) }
    const flags = { expect: String(peers), 'update-time': '100ms', latency: '20ms-60ms' }
    return simulate({ algo: 'a2c', env: 'CartPole-v1', peers, seed, flags, steps: 60_000, evalEvery: 256 })
  },
}

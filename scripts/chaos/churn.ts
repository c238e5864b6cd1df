/**
 * A simulated swarm learns CartPole-v1 with A2C, once calm and once with some of its peers killed every minute. Those peers vanish without
 * notice, and join again five seconds later with nothing.
 */
import { planHere } from '../../src/cli/compare/task.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import { seededRandom } from '../../src/util/random.ts'
import { cellOf } from '../bench/measures/simulated.ts'
import { mean } from '../bench/runner/statistics.ts'
import type { Case } from './case.ts'

const PEERS = 10
const KILLED_AT_ONCE = 3
const SEEDS = 10
/** Both are virtual seconds. */
const RUN_SECONDS = 300
const EVERY_SECONDS = 60

export const CHURN: Case = {
  number: 42,
  title: `simulated churn: ${KILLED_AT_ONCE} of ${PEERS} peers are replaced every minute`,
  run: async (lab) => {
    for (let seed = lab.seed; seed < lab.seed + (lab.times ?? SEEDS); seed++) {
      const crashes = crashesOf(seed)
      const killed = crashes.length * KILLED_AT_ONCE
      const calm = await simulate(seed, {})
      const churned = await simulate(seed, { scenario: JSON.stringify(crashes) })
      lab.injected += killed
      const isWhole = churned.joined - calm.joined >= killed
      lab.check(`seed ${seed}: every killed peer joins again (returns are told)`, isWhole, { killed, calm, churned })
    }
  },
}

async function simulate(seed: number, faults: { readonly scenario?: string }) {
  const flags = { mode: 'free', 'update-time': '100ms', ...faults }
  const { settings } = await planHere(cellOf({ algo: 'a2c', env: 'CartPole-v1', peers: PEERS, seed, whole: true, flags }))
  const over = new AbortController()
  let joined = 0
  const { summary } = await runSimulation(settings, {
    signal: over.signal,
    onRound: (_, { virtualSeconds }) => {
      if (virtualSeconds.at(-1)! >= RUN_SECONDS) over.abort()
    },
    onEvent: ({ event }) => {
      if (event === 'joined') joined++
    },
  })
  return { finalReturn: mean(summary.returns.flatMap((value) => value ?? [])), joined }
}

/** No peer crashes at the very end, so that all finish in the swarm. */
function crashesOf(seed: number) {
  const random = seededRandom('churn', seed)
  return Array.from({ length: RUN_SECONDS / EVERY_SECONDS - 1 }, (_, i) => {
    const peers = Array.from({ length: PEERS }, (_, peer) => peer)
    while (peers.length > KILLED_AT_ONCE) peers.splice(random.below(peers.length), 1)
    return { at: `${(i + 1) * EVERY_SECONDS}s`, do: 'crash', peers, for: '5s' }
  })
}

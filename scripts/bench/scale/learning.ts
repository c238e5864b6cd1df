/** Many simulated peers learn CartPole-v1 with A2C, calm and while they come and go. Replicas are judged by evaluations, peer after peer. */
import { type Cell, evaluatorFor, planCell, runCell } from '../../../src/sim/compare/cell.ts'
import { runSimulation } from '../../../src/sim/simulate.ts'
import { killing } from '../churn.ts'

/** Virtual seconds of a run with churn, and of the calm one beside it: twice what learning takes. */
const SECONDS = 75
/** Kills come in waves until then; the last peers that they bring have the rest of the time to find company. */
const KILLS = { seconds: 61, everySeconds: 20, downSeconds: 2 }
const KILLED_PER_MINUTE = 0.3
/** A peer counts as alone where it has mixed with nobody in the last so many rounds of the run. */
const ALONE_SECONDS = 10
/** Peers whose replicas are evaluated at the end, at most. */
const JUDGED = 100

/** Ten updates are a round, so there is one a second. */
function cellOf(nodes: number, seed: number, more: Cell['flags'] = {}): Cell {
  const flags = { expect: String(nodes), 'update-time': '100ms', latency: '20ms-60ms', ...more }
  return { algo: 'a2c', env: 'CartPole-v1', nodes, seed, flags, steps: 60_000, evalEvery: 256, threshold: null }
}

/** Of each peer, until 475 is held; null: never. */
export async function stepsOf(peers: number, seed: number) {
  const cell = cellOf(peers, seed)
  const { sustained } = await runCell(cell, cell.env)
  return { steps: sustained === null ? null : Math.round(sustained) }
}

export async function churnOf(peers: number, seed: number) {
  const scenario = killing({ ...KILLS, nodes: peers, share: (KILLED_PER_MINUTE * KILLS.everySeconds) / 60 }, seed)
  const churn = await endOf(cellOf(peers, seed, { scenario: JSON.stringify(scenario) }))
  return { killed: scenario.reduce((sum, step) => sum + step.peers.length, 0), ...churn }
}

export async function calmOf(peers: number, seed: number) {
  const { meanReturn, alone } = await endOf(cellOf(peers, seed))
  return { calmReturn: meanReturn, calmAlone: alone }
}

async function endOf(cell: Cell) {
  const plan = planCell(cell, cell.env)
  const evaluate = await evaluatorFor(plan, { ...cell, episodes: 5 })
  let [round, joined, meanReturn] = [0, 0, 0]
  const inCompany = new Set<number>()
  await runSimulation(
    { ...plan.settings, rounds: SECONDS },
    {
      onEvent: ({ event, node }) => {
        if (event === 'joined') joined++
        if (event === 'mix' && round >= SECONDS - ALONE_SECONDS) inCompany.add(node)
      },
      onRound: (number, _, replicas) => {
        round = number
        if (number < SECONDS) return
        const returns = replicas.slice(0, JUDGED).map((parameters, i) => evaluate({ parameters, normalisers: [] }, i))
        meanReturn = Number((returns.reduce((sum, value) => sum + value, 0) / returns.length).toFixed(1))
      },
    },
  )
  return { joined, meanReturn, alone: cell.nodes - inCompany.size }
}

/**
 * Does `--search` find what tuning found? Each task has a preset, and the other sides run it under another name, so from the defaults. Eight simulated
 * peers search, or draw their values and never copy. The winner is chosen on --episodes fresh episodes and reported on as many others.
 * exportedReturn is that of one peer with the winner's values, on the seed of the side `defaults`. It takes about three hours of one core.
 */
import { planHere } from '../../src/cli/compare/task.ts'
import type { ActingReplica } from '../../src/learn/evaluate/episode-runner.ts'
import { drawValues } from '../../src/learn/search/space.ts'
import type { SearchValues } from '../../src/ports/search-space.ts'
import type { NewRun } from '../../src/settings/new-run.ts'
import { type Cell, evaluatorFor, replicaOf, runCell } from '../../src/sim/compare/cell.ts'
import { membersOf } from '../../src/sim/compare/members.ts'
import { seededRandom } from '../../src/util/random.ts'
import { cellOf } from './measures/simulated.ts'
import type { Run, Study } from './runner/study.ts'

const PEERS = 8

/** Added to a search's seed, once for each run beside it, so that none of them has a seed that a search saw. */
const SEED_STRIDE = 1_000

interface SearchRun extends Run<'algo' | 'env' | 'steps' | 'episodes'> {
  /** The name under which `env` has a preset. */
  readonly tuned: string
  readonly way: 'preset' | 'defaults' | 'search' | 'never-copy'
}

export const study: Study<SearchRun> = {
  setup: { episodes: 100 },
  tasks: {
    cartpole: { algo: 'ppo', tuned: 'CartPole-v1', env: './scripts/bench/tasks/cartpole.ts', steps: 20_000 },
    pendulum: { algo: 'sac', tuned: 'Pendulum-v1', env: './scripts/bench/tasks/pendulum.ts', steps: 20_000 },
    mountain: { algo: 'ppo', tuned: 'MountainCarContinuous-v0', env: './scripts/bench/tasks/mountain.ts', steps: 300_000 },
    lander: { algo: 'ppo', tuned: 'LunarLander-v3', env: './scripts/bench/tasks/lander.ts', steps: 1_000_000 },
    breakout: { algo: 'ppo', tuned: 'MinAtar/Breakout-v0', env: './scripts/bench/tasks/breakout.ts', steps: 1_000_000 },
  },
  sides: { preset: { way: 'preset' }, defaults: { way: 'defaults' }, search: { way: 'search' }, 'never-copy': { way: 'never-copy' } },
  seeds: { first: 1, count: 3 },
  figure: { name: 'finalReturn', better: 'higher' },
  async measure({ way, tuned, ...run }) {
    const one = cellOf({ ...run, peers: 1, flags: { 'set.horizonSteps': String(run.steps) }, whole: true })
    const search = { ...one, nodes: PEERS, flags: { ...one.flags, search: 'on' } }
    const alone = (index: number, values: SearchValues = {}) => {
      const set = Object.fromEntries(Object.entries(values).map(([name, value]) => [`set.${name}`, String(value)]))
      return winnerOf({ ...one, seed: run.seed + (index + 1) * SEED_STRIDE, flags: { ...one.flags, ...set } })
    }
    if (way === 'search') {
      const { finalReturn, values } = await winnerOf(search)
      return { figures: { finalReturn, exportedReturn: (await alone(0, values)).finalReturn } }
    }
    let best = await (way === 'preset' ? winnerOf({ ...one, env: tuned }) : alone(0))
    if (way === 'never-copy') {
      // As in a search, the first has the defaults, and the others draw from the default space.
      const space = ((await planHere(search)).settings.peer.run as { newRun: NewRun }).newRun.search!
      for (let peer = 1; peer < PEERS; peer++) {
        const other = await alone(peer, drawValues(space, seededRandom(run.seed, 'apart', peer)))
        if (other.score > best.score) best = other
      }
    }
    return { figures: { finalReturn: best.finalReturn } }
  },
}

async function winnerOf(cell: Cell) {
  const plan = await planHere(cell)
  let policies: readonly (ActingReplica & { readonly values?: SearchValues })[] = []
  await runCell(cell, plan.environment, (peers) => {
    policies = 'search' in cell.flags ? membersOf(peers) : peers.map(replicaOf)
  })
  const evaluate = await evaluatorFor(plan, cell)
  const { policy, score } = policies.map((policy) => ({ policy, score: evaluate(policy, 0) })).sort((a, b) => b.score - a.score)[0]!
  return { score, finalReturn: evaluate(policy, 1), values: policy.values }
}

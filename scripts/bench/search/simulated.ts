/**
 * Simulated runs of `bench -- search`. Each ends with one policy, chosen among a search's members on fresh episodes, and its return on other episodes
 * again. Actions are sampled, as `export` has them.
 */
import { planHere } from '../../../src/cli/compare/task.ts'
import { allocateActions, allocateBuffers } from '../../../src/envs/buffers.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'
import type { ActingReplica } from '../../../src/learn/evaluate/episode-runner.ts'
import type { SearchValues } from '../../../src/ports/search-space.ts'
import { type Cell, evaluatorFor, replicaOf, runCell } from '../../../src/sim/compare/cell.ts'
import { membersOf } from '../../../src/sim/compare/members.ts'
import { seededRandom } from '../../../src/util/random.ts'

export interface Outcome {
  /** Mean return on the episodes by which a winner is chosen, and on those that are reported. */
  readonly choosing: number
  readonly mean: number
  /** Of a search's winner. */
  readonly values: SearchValues | null
}

export async function outcomeOf(cell: Cell): Promise<Outcome> {
  const plan = await planHere(cell)
  let players: readonly (ActingReplica & { readonly values?: SearchValues })[] = []
  await runCell(cell, plan.environment, (peers) => {
    players = 'search' in cell.flags ? membersOf(peers) : peers.map(replicaOf)
  })
  const meanReturn = await evaluatorFor(plan, cell)
  const [best] = players.map((player) => ({ player, choosing: meanReturn(player, 0) })).sort((a, b) => b.choosing - a.choosing)
  return { choosing: best!.choosing, mean: meanReturn(best!.player, 1), values: best!.player.values ?? null }
}

/** Mean return of uniformly random actions: of the first episode of each of so many environments. */
export function randomReturn(id: string, episodes: number): number {
  const env = makeVectorEnv(id, episodes)
  const space = env.actionSpace
  const [out, actions, random] = [allocateBuffers(env), allocateActions(space, episodes), seededRandom('random actions')]
  const playing = new Set(Array.from({ length: episodes }, (_, row) => row))
  const drawn = (i: number) => {
    if (space.kind === 'discrete') return random.below(space.n)
    if (space.kind !== 'box') throw new Error(`${id} has neither discrete nor continuous actions`)
    const at = i % space.low.length
    return space.low[at]! + random.uniform() * (space.high[at]! - space.low[at]!)
  }
  let sum = 0
  env.reset(1, out.observations)
  while (playing.size > 0) {
    for (const i of actions.keys()) actions[i] = drawn(i)
    env.step(actions, out)
    for (const row of playing) {
      sum += out.rewards[row]!
      if (out.terminated[row] || out.truncated[row]) playing.delete(row)
    }
  }
  env.close()
  return sum / episodes
}

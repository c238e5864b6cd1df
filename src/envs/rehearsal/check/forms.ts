/**
 * Compares the two forms of a custom environment: `make`, which is used for evaluation and viewing, and the user's own `makeVector`, which
 * is used for training.
 */
import type { Random } from '../../../ports/random.ts'
import { allocateActions, allocateBuffers } from '../../contract/buffers.ts'
import { CHECK_STEPS } from '../../contract/limits.ts'
import { randomActions, sizeOf } from '../../contract/spaces.ts'
import type { Environment, VectorEnvironment } from '../../contract/types.ts'

/**
 * Plays `vector`, which holds one environment, and `single` with the same seed and actions. Describes the first difference, or returns
 * null.
 */
export function whyFormsDiffer(vector: VectorEnvironment, single: Environment, seed: number, random: Random): string | null {
  const out = allocateBuffers(vector)
  const actions = allocateActions(vector.actionSpace, vector.count)
  if (sizeOf(vector.observationSpace) !== sizeOf(single.observationSpace) || sizeOf(vector.actionSpace) !== sizeOf(single.actionSpace))
    return 'their spaces are not of one size'
  vector.reset(seed, out.observations)
  const begun = single.reset({ seed })
  if (!same(begun.observation, out.observations, begun.team?.present)) return 'they begin with other observations'
  let { actionMask, player } = begun.info
  if ((single.players === 2) !== (vector.movers !== undefined)) return 'only one of them is a game, with players: 2 or with movers'
  if (actionMask !== undefined && vector.actionMasks === undefined) return 'it has no actionMasks'
  for (let step = 1; step <= CHECK_STEPS; step++) {
    if (vector.movers !== undefined && vector.movers.observations[0] !== player) return `in step ${step} they have other players to move`
    const action = randomActions(single, actionMask, random)
    if (typeof action === 'number') actions[0] = action
    else actions.set(action)
    vector.step(actions, out)
    const { observation, reward, terminated, truncated, info, team } = single.step(action)
    actionMask = info.actionMask
    player = info.player
    const over = terminated || truncated
    const place = `in step ${step} after reset({ seed: ${seed} })`
    if (over !== ((vector.team?.over[0] ?? out.terminated[0]! | out.truncated[0]!) !== 0))
      return `${place} the episode of one ends, that of the other does not`
    if (!same(team?.rewards ?? Float32Array.of(reward), out.rewards))
      return `${place} their rewards are ${team?.rewards ?? reward} and ${out.rewards}`
    const seeing = over ? team?.absent.map((flag) => 1 - flag) : team?.present
    if (!same(observation, over ? out.finalObservations : out.observations, seeing)) return `${place} their observations differ`
    if (over) return null
  }
  return null
}

/** Whether `a` and `b` are equal. With several agents, only the values of the agents that have a 1 in `rows` are compared. */
function same(a: Float32Array, b: Float32Array, rows?: Uint8Array): boolean {
  return a.length === b.length && a.every((value, i) => value === b[i] || rows?.[Math.floor((i * rows.length) / a.length)] === 0)
}

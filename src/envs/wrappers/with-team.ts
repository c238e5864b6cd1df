import { teamRows } from '../contract/team-rows.ts'
import type { VectorEnvironment } from '../contract/types.ts'
import { overlay } from './layer.ts'

/**
 * Adds `team` to a vector of `environments` environments that has several rows for each but no `team` of its own. Such agents are assumed
 * to begin and end their episodes together.
 */
export function withTeam(vector: VectorEnvironment, environments: number): VectorEnvironment {
  const agents = vector.count / environments
  if (vector.team !== undefined || agents <= 1 || !Number.isInteger(agents)) return vector
  const team = teamRows(agents, vector.count)
  const step: VectorEnvironment['step'] = (actions, out) => {
    vector.step(actions, out)
    for (let first = 0; first < vector.count; first += agents) {
      let over = 1
      for (let row = first; row < first + agents; row++) over &= out.terminated[row]! | out.truncated[row]!
      team.over.fill(over, first, first + agents)
    }
  }
  return { ...overlay(vector, { step }), team }
}

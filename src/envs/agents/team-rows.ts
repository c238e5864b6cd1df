/** How the vector forms of environments with several agents keep their `TeamRows`. Nothing is allocated per step. */
import type { BoxSpace, TeamRows, VectorBuffers, VectorEnvironment } from '../types.ts'
import { overlay } from '../wrappers/layer.ts'

/** For `rows` rows in environments of `agents` agents each, all of them present. */
export function teamRows(agents: number, rows: number): TeamRows {
  return { agents, present: new Uint8Array(rows).fill(1), absent: new Uint8Array(rows), over: new Uint8Array(rows) }
}

/** `rows` observations for agents that have none, in a single environment: the point of the space that is nearest to zero. */
export function blankObservation({ low, high }: BoxSpace, rows = 1): Float32Array {
  const width = low.length
  return Float32Array.from({ length: rows * width }, (_, i) => Math.min(high[i % width]!, Math.max(low[i % width]!, 0)))
}

/** Makes the step of each absent agent what `TeamStep` promises: terminated, not truncated, and without a final observation. */
export function endAbsentSteps({ absent }: Pick<TeamRows, 'absent'>, { terminated, truncated, finalObservations }: VectorBuffers): void {
  const width = finalObservations.length / absent.length
  for (let row = 0; row < absent.length; row++) {
    if (absent[row] === 0) continue
    terminated[row] = 1
    truncated[row] = 0
    finalObservations.fill(0, row * width, (row + 1) * width)
  }
}

/** `vector`, which has `environments` environments, with `team` where it has several rows for each and does not say so: such agents begin and end together. */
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

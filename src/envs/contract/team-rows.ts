/**
 * Helpers that maintain `TeamRows`, the per-agent flags of a vector environment with one row per agent. An agent is absent if it has not
 * entered its episode yet, or has left. Nothing is allocated per step.
 */
import type { BoxSpace, TeamRows, TeamStep, VectorBuffers } from './types.ts'

/** Allocates the flags for `rows` rows, in environments of `agents` agents each. All agents start as present. */
export function teamRows(agents: number, rows: number): TeamRows {
  return { agents, present: new Uint8Array(rows).fill(1), absent: new Uint8Array(rows), over: new Uint8Array(rows) }
}

/** `rows` placeholder observations for agents that have no observation: the point of the space that is nearest to zero. */
export function blankObservation({ low, high }: BoxSpace, rows = 1): Float32Array {
  const width = low.length
  return Float32Array.from({ length: rows * width }, (_, i) => Math.min(high[i % width]!, Math.max(low[i % width]!, 0)))
}

/**
 * Whether the last step of `row` lay between two episodes, such as a step that only reset the row. A single-agent environment reports such
 * a step by flagging its agent as absent.
 */
export function wasIdle(team: TeamStep | undefined, row: number): boolean {
  return team?.agents === 1 && team.absent[row] === 1
}

/** Marks each absent agent's step as `TeamStep` specifies: terminated, not truncated, and with a zeroed final observation. */
export function endAbsentSteps({ absent }: Pick<TeamRows, 'absent'>, { terminated, truncated, finalObservations }: VectorBuffers): void {
  const width = finalObservations.length / absent.length
  for (let row = 0; row < absent.length; row++) {
    if (absent[row] === 0) continue
    terminated[row] = 1
    truncated[row] = 0
    finalObservations.fill(0, row * width, (row + 1) * width)
  }
}

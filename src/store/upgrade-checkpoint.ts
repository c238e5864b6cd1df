/**
 * Gives the state in a checkpoint of an earlier format the fields that today's learner requires. Releases up to 0.9.0 wrote format 1, and
 * 0.10.0 wrote format 2. Only the decoded value changes, never the file. A state that can only act stays as it is.
 */
import type { LearnerState, StateArray } from '../ports/replica.ts'

/** A field without elements, as of a component that has recorded nothing yet (`startedField` and `listField` in learn/state.ts). */
const NOTHING = new Uint8Array(0)

/** The number of counts in learn/replay/reward-differences.ts. */
const REWARD_DIFFERENCE_COUNTS = 7

type Fields = Readonly<Record<string, StateArray>>

/** Each pattern finds a stored field and captures its prefix. The function gives the fields that belong beside it, under that prefix. */
const ADDED: readonly (readonly [RegExp, (prefix: string, state: LearnerState) => Fields])[] = [
  // Since early 0.4.0, hindsight replay compares real rewards with computed ones. A step with an unknown difference keeps its real goal.
  [/^(algorithm\/)endings$/, () => ({ rewardDifferences: new Float64Array(REWARD_DIFFERENCE_COUNTS) })],
  [
    /^(algorithm\/replay\/)successors$/,
    (prefix, state) => ({ differences: new Float32Array(state[`${prefix}successors`]!.length).fill(Number.NaN), waiting: NOTHING }),
  ],
  [/^(algorithm\/open\/)episodeFirst$/, () => ({ lastSteps: NOTHING })],
  // Since 0.9.0, outliers and faults are remembered.
  [/^(algorithm\/replay\/)counters$/, () => ({ largestReward: Float64Array.of(0) })],
  [/^(algorithm\/open\/)slots$/, () => ({ recentSlots: NOTHING })],
  [/^((?:.*\/)?algorithm\/(?:\d+\/)?)random$/, () => ({ 'screen/ranges/0': NOTHING })],
  [
    /^(.*\/)environments$/,
    () => ({ 'screen/began': NOTHING, 'screen/rewards': NOTHING, 'screen/observations': NOTHING, 'faults/episodes': NOTHING }),
  ],
]

export function upgradeState(stored: LearnerState, format: number): LearnerState {
  const second = format < 2 ? withAddedFields(stored) : stored
  return format < 3 ? withReplayRows(second) : second
}

/**
 * Formats 1 and 2 held a replay buffer's observations as whole rows, stacked and scaled, in floats or in bytes. Only the learner knows their
 * space, so it takes the frames out of these rows when it restores them (learn/replay/replay.ts).
 */
function withReplayRows(stored: LearnerState): LearnerState {
  const renamed = (name: string, array: StateArray) =>
    name.replace(/(?<=algorithm\/replay\/)observations$/, array instanceof Uint8Array ? 'byteRows' : 'rows')
  return Object.fromEntries(Object.entries(stored).map(([name, array]) => [renamed(name, array), array]))
}

function withAddedFields(stored: LearnerState): LearnerState {
  const state: Record<string, StateArray> = { ...stored }
  for (const name of Object.keys(stored))
    for (const [pattern, fieldsBeside] of ADDED) {
      const prefix = pattern.exec(name)?.[1]
      if (prefix === undefined) continue
      for (const [field, array] of Object.entries(fieldsBeside(prefix, stored))) state[prefix + field] ??= array
    }
  return state
}

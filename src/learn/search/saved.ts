/**
 * Saves a peer's search candidates (`members` in the code) in its learner's state, under `search/`: their arrays as fields, and everything
 * else as JSON.
 */
import type { LearnerState, Normaliser } from '../../ports/replica.ts'
import type { CandidateState, CandidateStatus, SearchEvent } from '../../ports/search.ts'
import type { SearchValues } from '../../ports/search-space.ts'
import { type StateFields, savedSnapshot } from '../state.ts'

export interface Candidate extends Pick<CandidateStatus, 'member' | 'values' | 'scores'> {
  /** The state after the candidate last trained, or copied another. It is never modified, so candidates may share it. */
  readonly state: CandidateState
  /** True if the candidate's latest score was earned with its current values, and late enough in the run to be judged. */
  readonly isDue: boolean
}

/** Everything that a population needs in order to resume. */
export interface Roster {
  /** The candidates, in the order of their turns. */
  members: Candidate[]
  /** The number of the candidate whose turn it is. */
  current: number
  /** The latest events. `eventCount` counts all events so far. */
  events: SearchEvent[]
  eventCount: number
  /** How often training has diverged since a candidate last finished its turn in the learner. */
  divergences: number
  /** Mean steps of an episode in the last evaluation; null before the first. */
  episodeSteps: number | null
}

const ROSTER = 'roster'

/** Saves `roster`, or returns the restored one, whose states have the shapes of `like`. */
export function rosterFields(fields: StateFields, roster: Roster, like: CandidateState): Roster {
  let result = roster
  fields.bytes(
    ROSTER,
    () => new TextEncoder().encode(JSON.stringify(roster, (_, value: unknown) => (ArrayBuffer.isView(value) ? undefined : value))),
    (bytes) => {
      const saved = parsed(bytes)
      result = { ...saved, members: saved.members.map((member) => ({ ...member, state: withArrays(member.state, like) })) }
    },
  )
  for (const { member, state } of result.members) {
    const own = fields.under(String(member))
    own.array('parameters', state.parameters)
    if (state.target !== null) own.array('target', state.target)
    own.array('moments', state.moments.values)
    for (const [i, { mean, m2 }] of state.normalisers.entries()) {
      own.array(`mean/${i}`, mean)
      own.array(`m2/${i}`, m2)
    }
  }
  return result
}

/** Returns a saved learner whose candidates have no scores, for an environment that has been edited. */
export function withoutScores(saved: LearnerState): LearnerState {
  const bytes = saved[`search/${ROSTER}`]
  if (bytes === undefined) return saved
  const roster = parsed(bytes as Uint8Array)
  const members = roster.members.map((member) => ({ ...member, scores: [], isDue: false }))
  return { ...saved, [`search/${ROSTER}`]: new TextEncoder().encode(JSON.stringify({ ...roster, members })) }
}

function parsed(bytes: Uint8Array): Roster {
  return JSON.parse(new TextDecoder().decode(bytes))
}

function withArrays(saved: CandidateState, like: CandidateState): CandidateState {
  return {
    ...saved,
    parameters: like.parameters.slice(),
    target: like.target?.slice() ?? null,
    moments: { ...saved.moments, values: like.moments.values.slice() },
    normalisers: like.normalisers.map(({ mean, m2 }, i) => ({ count: saved.normalisers[i]!.count, mean: mean.slice(), m2: m2.slice() })),
  }
}

/** A saved candidate's policy, with the values that it last trained with. */
export interface SavedCandidate extends CandidateStatus {
  readonly values: SearchValues
  readonly parameters: Float32Array
  readonly normalisers: readonly Normaliser[]
}

/** The candidates of a saved learner; the current one has the learner's own parameters. Empty unless the run is a search. */
export function savedCandidates(saved: LearnerState): SavedCandidate[] {
  const bytes = saved[`search/${ROSTER}`]
  if (bytes === undefined) return []
  const { members, current } = parsed(bytes as Uint8Array)
  return members.map(({ member, values, scores, state }) => {
    if (member === current) {
      const { parameters, normalisers, steps } = savedSnapshot(saved, {})
      return { member, steps, values: steps > state.steps ? values : state.values, scores, parameters, normalisers }
    }
    const field = (name: string) => saved[`search/${member}/${name}`]
    const normalisers = state.normalisers.map(({ count }, i) => ({
      count,
      mean: field(`mean/${i}`) as Float64Array,
      m2: field(`m2/${i}`) as Float64Array,
    }))
    return { member, steps: state.steps, values: state.values, scores, parameters: field('parameters') as Float32Array, normalisers }
  })
}

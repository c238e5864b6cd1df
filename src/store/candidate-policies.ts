/**
 * Stores the candidates of a hyperparameter search in the policy file that a peer serves to trusted peers. Candidate number N (the field
 * `member`) has two tensors. `member/N/parameters` holds its weights. `member/N/numbers` holds its steps, its hyperparameters sorted by
 * name, and each normaliser's count, means and sums of squares.
 */
import type { LearnerState, Normaliser } from '../ports/replica.ts'
import type { SearchSpace, SearchValues } from '../ports/search-space.ts'

export interface CandidatePolicy {
  readonly member: number
  /** The environment steps that the candidate's weights were trained for. */
  readonly steps: number
  /** The hyperparameters with which the candidate was last trained. */
  readonly values: SearchValues
  readonly parameters: Float32Array
  readonly normalisers: readonly Normaliser[]
}

interface CandidateShape {
  readonly space: SearchSpace
  readonly parameterCount: number
  readonly normaliserSizes: readonly number[]
}

/** Matches a candidate's tensor names. A peer has at most four candidates. */
const FIELD = /^member\/([0-3])\/(parameters|numbers)$/

export function isCandidateField(name: string): boolean {
  return FIELD.test(name)
}

/** Encodes candidates as tensors. A candidate with a non-finite value is left out, because receivers would reject the whole policy. */
export function candidateFields(members: readonly CandidatePolicy[]): LearnerState {
  return Object.fromEntries(
    members.flatMap(({ member, steps, values, parameters, normalisers }) => {
      const named = Object.keys(values)
        .sort()
        .map((name) => values[name]!)
      const numbers = Float64Array.from([steps, ...named, ...normalisers.flatMap(({ count, mean, m2 }) => [count, ...mean, ...m2])])
      if (!parameters.every(Number.isFinite) || !numbers.every(Number.isFinite)) return []
      return Object.entries({ parameters, numbers }).map(([name, array]) => [`member/${member}/${name}`, array])
    }),
  )
}

/** The required length of each candidate's tensors in `state`. */
export function candidateLengths(state: LearnerState, { space, parameterCount, normaliserSizes }: CandidateShape): [string, number][] {
  const numbers = normaliserSizes.reduce((sum, size) => sum + 1 + 2 * size, 1 + Object.keys(space).length)
  return numbersIn(state).flatMap((member): [string, number][] => [
    [`member/${member}/parameters`, parameterCount],
    [`member/${member}/numbers`, numbers],
  ])
}

/** Decodes the candidates in `state`, whose tensor lengths must already have been checked. */
export function candidatesIn(state: LearnerState, { space, normaliserSizes }: CandidateShape): CandidatePolicy[] {
  return numbersIn(state).map((member) => {
    const numbers = Float64Array.from(state[`member/${member}/numbers`]!)
    let at = 0
    const take = (length: number) => {
      at += length
      return numbers.slice(at - length, at)
    }
    const steps = Math.max(0, Math.floor(take(1)[0]!))
    const values = Object.fromEntries(
      Object.keys(space)
        .sort()
        .map((name) => [name, take(1)[0]!]),
    )
    const normalisers = normaliserSizes.map((size) => ({ count: take(1)[0]!, mean: take(size), m2: take(size) }))
    return { member, steps, values, normalisers, parameters: Float32Array.from(state[`member/${member}/parameters`]!) }
  })
}

function numbersIn(state: LearnerState): number[] {
  return [...new Set(Object.keys(state).flatMap((name) => FIELD.exec(name)?.[1] ?? []))].map(Number).sort()
}

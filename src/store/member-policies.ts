/**
 * The members of a search in the policy that a peer gives to trusted peers: of each `member/N/parameters`, and in `member/N/numbers` its steps, its
 * values in the order of their names, and of each normaliser the count, the means and the sums of squares.
 */
import type { LearnerState, Normaliser } from '../ports/replica.ts'
import type { SearchSpace, SearchValues } from '../ports/search-space.ts'

export interface MemberPolicy {
  readonly member: number
  /** Environment steps behind its weights. */
  readonly steps: number
  /** Those that it last learned with. */
  readonly values: SearchValues
  readonly parameters: Float32Array
  readonly normalisers: readonly Normaliser[]
}

interface MemberShape {
  readonly space: SearchSpace
  readonly parameterCount: number
  readonly normaliserSizes: readonly number[]
}

/** A peer has four members at most. */
const FIELD = /^member\/([0-3])\/(parameters|numbers)$/

export function isMemberField(name: string): boolean {
  return FIELD.test(name)
}

/** Without members that hold a number that is not finite, for which the whole policy would be refused. */
export function memberFields(members: readonly MemberPolicy[]): LearnerState {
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

/** The lengths that the fields of the members in `state` must have. */
export function memberLengths(state: LearnerState, { space, parameterCount, normaliserSizes }: MemberShape): [string, number][] {
  const numbers = normaliserSizes.reduce((sum, size) => sum + 1 + 2 * size, 1 + Object.keys(space).length)
  return numbersIn(state).flatMap((member): [string, number][] => [
    [`member/${member}/parameters`, parameterCount],
    [`member/${member}/numbers`, numbers],
  ])
}

/** Of a state whose lengths were checked. */
export function membersIn(state: LearnerState, { space, normaliserSizes }: MemberShape): MemberPolicy[] {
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

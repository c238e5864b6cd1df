/**
 * Decides which inputs need an offset (contract/options/offsets.ts). A rehearsal sees only float32 values, so it takes two plays: the first shows the
 * inputs that float32 may be too coarse for, and the second subtracts their first values, which reveals what had been rounded away.
 */
import type { Offsets } from '../../ports/files.ts'
import { goalLayout } from '../contract/goals.ts'
import { axesOf, spansOf } from '../contract/spans.ts'
import type { BoxSpace } from '../contract/types.ts'
import type { Level, Levels } from './levels.ts'

/** An input that float32 rounds, and why no offset mends that. */
export interface Rounded {
  readonly name: string
  readonly value: number
  readonly why: 'far apart' | 'too many' | 'roles' | 'inherited'
}

/** Values within this share of their size fall on at most 256 values of float32. */
const COARSE_SPREAD = 1 / 65_536
/** Neighbouring values of float32 are at least this share of their size apart. */
const FLOAT32_STEP = 1 / 16_777_216
/** Values that differ by less than this share of their size differ by float64's rounding alone. */
const FLOAT64_NOISE = 1e-13

/**
 * The least size at which an input that looks constant is worth a second play: as a fraction, as a whole number, and if it differs from
 * episode to episode.
 */
const LEAST_SIZE = { fraction: 4, whole: 1_024, ofEpisodes: 65_536 }

/** The number of moves that float32 must have hidden to prove a loss. */
const HIDDEN_MOVES = 4

/** The most offsets of a run. Each takes 13 bytes of its manifest. */
export const OFFSETS_MAX = 1_024

/** The inputs of a table that lie within this share of an offset get that offset, so that its rows stay comparable. */
const SAME_PLACE = 1e-3

/** The inputs that may have been rounded. If they are `declaredCoarse`, as float32 or less, only large ones are doubted. */
export function doubtedInputs({ inputs }: Levels, declaredCoarse = false): Level[] {
  return inputs.filter(({ first, low, high, mostMove }) => {
    const size = Math.abs(first)
    if (size >= LEAST_SIZE.ofEpisodes && mostMove <= 4 * FLOAT32_STEP * size) return true
    if (high > low) return high - low <= COARSE_SPREAD * size
    return !declaredCoarse && size >= (Number.isInteger(size) ? LEAST_SIZE.whole : LEAST_SIZE.fraction)
  })
}

/** Sorts the `doubted` inputs by the levels `fine` of a play without their first values. Those that lose nothing are in neither list. */
export function sortedInputs(doubted: readonly Level[], fine: Levels): { readonly mended: Level[]; readonly lost: Level[] } {
  const found = { mended: [] as Level[], lost: [] as Level[] }
  const byInput = new Map(fine.inputs.map((level) => [level.input, level]))
  for (const coarse of doubted) {
    const { low = 0, high = 0, first = 0, moves = 0, leastMove = 0, mostMove = 0 } = byInput.get(coarse.input) ?? {}
    const [size, spread] = [Math.abs(coarse.first), high - low]
    const isRounded = [low, high, first].some((rest) => Math.fround(coarse.first + rest) !== coarse.first + rest)
    const isClose = spread <= 2 * COARSE_SPREAD * size
    const movesShow = spread < size / 16 && mostMove > 16 * FLOAT32_STEP * spread
    const hidesMoves = moves - coarse.moves >= HIDDEN_MOVES && leastMove > FLOAT64_NOISE * size && leastMove < 2 * FLOAT32_STEP * size
    if (isClose ? isRounded && spread > FLOAT64_NOISE * size : hidesMoves && movesShow) found.mended.push(coarse)
    else if (hidesMoves) found.lost.push(coarse)
  }
  return found
}

/** The offsets for the `mended` inputs, and for those that must keep their distance to them. */
export function offsetsFor(mended: readonly Level[], { inputs }: Levels, space: BoxSpace): Offsets {
  const offsets = new Map<number, number>()
  for (const { input, part, first } of mended) {
    if (offsets.has(input)) continue
    const isNear = (other: Level) => other.part === part && Math.abs(other.first - first) <= SAME_PLACE * Math.abs(first)
    const near = axesOf(space, part).length > 1 ? inputs.filter(isNear) : [{ input }]
    for (const other of near) if (!offsets.has(other.input)) offsets.set(other.input, first)
  }
  // Hindsight replay puts an achieved goal in place of the desired one.
  const goals = goalLayout(space)
  const inputsAt = (from: number) => inputs.filter(({ part }) => spansOf(space)[part]!.from === from).map(({ input }) => input)
  const [achieved, desired] = goals === null ? [[], []] : [inputsAt(goals.achieved), inputsAt(goals.desired)]
  for (const [i, input] of achieved.entries()) {
    const offset = offsets.get(input) ?? offsets.get(desired[i]!)
    if (offset !== undefined) offsets.set(input, offset).set(desired[i]!, offset)
  }
  return [...offsets].sort(([a], [b]) => a - b)
}

export function roundedInput({ part, index, first }: Level, space: BoxSpace, why: Rounded['why']): Rounded {
  return { name: `${space.parts?.[part]?.name ?? 'observation'}[${index}]`, value: first, why }
}

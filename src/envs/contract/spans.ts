/** Locates the parts of a flat observation, for wrappers that treat images and vectors differently. */
import type { SequenceFacts } from '../../ports/policy.ts'
import { HOLES_SIDE_MIN } from './limits.ts'
import type { BoxSpace, ObservationPart } from './types.ts'

/** The shape of a table that is normalised by column: all rows share one mean and variance for each column. */
export interface Rows {
  /** The number of rows of a Box, or the padded number of rows of a Sequence. */
  readonly most: number
  /** The number of values in a row, not counting a Sequence's presence flag. */
  readonly columns: number
  readonly isSequence: boolean
}

/** One part of a flat observation: `size` values from index `from` on. */
export interface Span {
  readonly kind: 'vector' | 'picture'
  readonly from: number
  readonly size: number
  readonly shape: readonly number[]
  /** Set for a table that has statistics for each column. */
  readonly rows?: Rows
  readonly isCriticOnly?: true
}

/** One span per part, in order. A space without parts is one vector with the space's shape. */
export function spansOf({ shape, low, parts }: BoxSpace): readonly Span[] {
  if (parts === undefined) return [{ kind: 'vector', from: 0, size: low.length, shape }]
  let from = 0
  return parts.map((part) => {
    const size = part.shape.reduce((product, length) => product * length, 1)
    const [[most = 0, width = 0], isSequence] = [part.axes ?? [], part.isSequence === true]
    const rows = (isSequence || part.table === 'byColumn') && { rows: { most, columns: width - Number(isSequence), isSequence } }
    const span = { kind: part.kind, from, size, shape: part.shape, ...rows, ...(part.isCriticOnly && { isCriticOnly: true as const }) }
    from += size
    return span
  })
}

/** Whether the part is an image of a camera. A grid gets convolutions too, but its cells are a board's. */
export function isCamera(part: ObservationPart | undefined): boolean {
  return part?.kind === 'picture' && !part.isGrid
}

export function isActorCamera(part: ObservationPart | undefined): boolean {
  return isCamera(part) && !part!.isCriticOnly
}

/** The name of each part, as settings and messages have it. */
export function partNames({ parts = [{ name: '' }] }: { readonly parts?: readonly { readonly name: string }[] }): string[] {
  return parts.map(({ name }) => name || 'observation')
}

/** An index of the flat observation as messages give it: `3`, or `1 in "joints"` if there are several parts. */
export function elementText(space: BoxSpace, index: number): string {
  const spans = spansOf(space)
  const part = spans.findLastIndex(({ from }) => from <= index)
  return spans.length > 1 ? `${index - spans[part]!.from} in "${space.parts![part]!.name}"` : String(index)
}

/** Whether the user's `name` means this part, or a dictionary that holds it. */
export function isNameOf(name: string, part: string): boolean {
  return part === name || part.startsWith(`${name}.`)
}

/** The Sequences of an observation, in order. */
export function sequencesIn(space: BoxSpace): SequenceFacts[] {
  return spansOf(space).flatMap(({ from, rows }, i) =>
    rows?.isSequence ? { name: space.parts![i]!.name, from, rows: rows.most, columns: rows.columns } : [],
  )
}

/** The shape of a part before it was flattened. */
export function axesOf(space: BoxSpace, part: number): readonly number[] {
  const { axes, shape } = space.parts?.[part] ?? space
  return axes ?? shape
}

/** The indices of the parts whose values that are not finite become HOLE (holes.ts), as with `may_have_holes` in observations.py. */
export function partsWithHoles(space: BoxSpace): number[] {
  const hasSides = (axes: readonly number[]) => axes.some((length, i) => Math.min(length, axes[i + 1] ?? 0) >= HOLES_SIDE_MIN)
  return spansOf(space).flatMap(({ rows }, part) => (!rows?.isSequence && hasSides(axesOf(space, part)) ? part : []))
}

/** Whether an index of a flat observation lies in one of the `partsWithHoles`, other than the `strict` ones. */
export function holeTest(space: BoxSpace, strict: readonly number[] = []): (index: number) => boolean {
  const spans = partsWithHoles(space).flatMap((part) => (strict.includes(part) ? [] : spansOf(space)[part]!))
  return (index) => spans.some(({ from, size }) => index >= from && index < from + size)
}

/**
 * The vector parts whose bounds are not within [0, 1], and which therefore need normalising. One-hot values and flags lie within [0, 1].
 */
export function openVectors(space: BoxSpace): readonly Span[] {
  const isOpen = ({ kind, from, size }: Span): boolean => {
    const lies = (bounds: Float32Array) => bounds.subarray(from, from + size).every((bound) => bound >= 0 && bound <= 1)
    return kind === 'vector' && !(lies(space.low) && lies(space.high))
  }
  return spansOf(space).filter(isOpen)
}

/**
 * The spans that normaliseObservations normalises: the `openVectors` of an observation with several parts, if there are any, and otherwise
 * the whole observation. The last actions have the policy's scale already, and do not count as a part.
 * The critics' own parts come last, so that the actor's statistics are the first of the run's.
 */
export function normalisedSpans(space: BoxSpace): readonly Span[] {
  if (space.parts?.at(-1)?.isAction) {
    const { from } = spansOf(space).at(-1)!
    return normalisedSpans({ ...space, shape: [from], low: space.low.subarray(0, from), parts: space.parts.slice(0, -1) })
  }
  const [all, open] = [spansOf(space), openVectors(space)]
  if (all.length > 1 && open.length > 0) return open.toSorted((a, b) => Number(a.isCriticOnly ?? 0) - Number(b.isCriticOnly ?? 0))
  return all.some(({ rows }) => rows !== undefined) ? all : [{ kind: 'vector', from: 0, size: space.low.length, shape: space.shape }]
}

/** Interprets two or three axes as [height, width, channels]. `turned` is true if the given axes are channels-first. */
export function imageShape(axes: readonly number[]): { shape: readonly [number, number, number]; turned: boolean } {
  const [a, b, c = 1] = axes as [number, number, number?]
  // Two equal adjacent sides are taken as height and width. Otherwise the shorter of the outer axes is the channel axis.
  const turned = axes.length === 3 && a !== b && (b === c || a < c)
  return { shape: turned ? [b, c, a] : [a, b, c], turned }
}

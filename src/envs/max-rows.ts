/**
 * The setting `maxRows`: the rows to which each Sequence of an observation is padded. It is stored as an option that every environment
 * takes. An environment that is made without it has room for very many rows (UNSET_ROWS), from which a new run's survey chooses the setting.
 */
import { assignedName, assignment, spelled } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import { LEAST_MAX_ROWS, OBSERVATION_NUMBERS_MAX, SPARE_ROWS_TIMES } from './limits.ts'
import type { BoxSpace, Space } from './types.ts'

type Options = Readonly<Record<string, unknown>>

/** The name that users give. */
export const MAX_ROWS = 'maxRows'

/** The name among an environment's options. It differs from the user's, because an environment may have its own option `maxRows`. */
export const MAX_ROWS_OPTION = 'sequenceMaxRows'

export const TOO_MANY_ROWS = 'too_many_rows'

/** Undefined if the option is not set. Throws `option` for an invalid value. */
export function maxRowsIn({ [MAX_ROWS_OPTION]: rows }: Options): number | undefined {
  const most = OBSERVATION_NUMBERS_MAX / 2
  if (rows === undefined || (typeof rows === 'number' && Number.isInteger(rows) && rows >= 1 && rows <= most)) return rows
  const message = `${assignedName(MAX_ROWS)} must be a whole number from 1 to ${most}, not ${JSON.stringify(rows)}.`
  throw new GrapevineError('option', 'local', message, { option: MAX_ROWS })
}

export function withoutMaxRows({ [MAX_ROWS_OPTION]: _, ...rest }: Options): Options {
  return rest
}

/** The rows that each Sequence of `space` holds. Empty if it has none. */
export function capacitiesOf({ parts = [] }: Pick<BoxSpace, 'parts'>): readonly number[] {
  return parts.flatMap(({ isSequence, axes }) => (isSequence ? axes![0]! : []))
}

/** Throws `option` if `options` set `maxRows` for an environment that has no use for it. */
export function requireSequence(id: string, options: Options, space: Pick<BoxSpace, 'parts'>): void {
  if (maxRowsIn(options) === undefined || capacitiesOf(space).length > 0) return
  const message = `${assignedName(MAX_ROWS)} is for observations with a Sequence, and those of ${id} have none; leave it out.`
  throw new GrapevineError('option', 'local', message, { id, option: MAX_ROWS })
}

/** A capacity with room to spare above `rows`. It is a power of two, so that a few rows more or less seldom change it. */
export function roomFor(rows: number): number {
  return 2 ** Math.ceil(Math.log2(Math.max(LEAST_MAX_ROWS, SPARE_ROWS_TIMES * rows)))
}

/** The default `maxRows`: room above the `seen` rows, and a row for each thing that the actions can address. */
export function defaultMaxRows(seen: number, actions: Space): number {
  if (actions.kind === 'discrete') return Math.max(roomFor(seen), actions.n)
  if (actions.kind === 'box') return Math.max(roomFor(seen), actions.shape[0] ?? 1)
  return actions.choices.reduce((most, n) => Math.max(most, n), Math.max(roomFor(seen), actions.choices.length, actions.low.length))
}

/** The error for an observation that does not fit. Nothing may recover from it by losing the episode. */
export function tooManyRows(subject: string, part: string, rows: number, limit: number): GrapevineError {
  const what = `${subject} returned ${rows} rows in "${part}", where ${spelled(MAX_ROWS)} is ${limit}, and no row may be dropped`
  return new GrapevineError(TOO_MANY_ROWS, 'local', `${what}; give ${assignment(MAX_ROWS, roomFor(rows))}.`, { what, rows, limit })
}

export function isTooManyRows(error: unknown): error is GrapevineError {
  return error instanceof GrapevineError && error.code === TOO_MANY_ROWS
}

/**
 * The setting `maxRows` is the number of rows (elements) to which each Sequence space of an observation is padded. The setting is stored as
 * an option that every environment takes. An environment that is created without that option has room for very many rows (UNSET_ROWS). A
 * new run plays random steps in such an environment to choose the setting (rehearsal/rows.ts).
 */
import { assignedName, assignment, spelled } from '../../../util/advice.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { LEAST_MAX_ROWS, OBSERVATION_NUMBERS_MAX, SPARE_ROWS_TIMES } from '../limits.ts'
import type { BoxSpace, Space } from '../types.ts'
import type { Options } from './options.ts'

/** The name under which users give the setting. */
export const MAX_ROWS = 'maxRows'

/**
 * The name of the setting `maxRows` among an environment's options. The two names differ because an environment may have its own option
 * `maxRows`.
 */
export const MAX_ROWS_OPTION = 'sequenceMaxRows'

export const TOO_MANY_ROWS = 'too_many_rows'

/**
 * Reads the setting `maxRows` from an environment's options. Returns undefined if it is not set, and throws the error `option` for an
 * invalid value.
 */
export function maxRowsIn({ [MAX_ROWS_OPTION]: rows }: Options): number | undefined {
  const most = OBSERVATION_NUMBERS_MAX / 2
  if (rows === undefined || (typeof rows === 'number' && Number.isInteger(rows) && rows >= 1 && rows <= most)) return rows
  const message = `${assignedName(MAX_ROWS)} must be a whole number from 1 to ${most}, not ${JSON.stringify(rows)}.`
  throw new GrapevineError('option', 'local', message, { option: MAX_ROWS })
}

export function withoutMaxRows({ [MAX_ROWS_OPTION]: _, ...rest }: Options): Options {
  return rest
}

export function hasSequence({ parts = [] }: Pick<BoxSpace, 'parts'>): boolean {
  return parts.some(({ isSequence }) => isSequence)
}

/** Throws the error `option` if `maxRows` is given although the observation space has no Sequence. */
export function requireSequence(id: string, maxRows: number | undefined, space: Pick<BoxSpace, 'parts'>): void {
  if (maxRows === undefined || hasSequence(space)) return
  const message = `${assignedName(MAX_ROWS)} is for observations with a Sequence, and those of ${id} have none; leave it out.`
  throw new GrapevineError('option', 'local', message, { id, option: MAX_ROWS })
}

/**
 * Throws the error `option` if `maxRows` rows make an observation too large. `width` is the sum of the row widths of all Sequences in the
 * observation.
 */
export function requireRoom(maxRows: number, width: number): void {
  if (maxRows * width <= OBSERVATION_NUMBERS_MAX) return
  const message = `${maxRows} rows of ${width} numbers are over the limit of ${OBSERVATION_NUMBERS_MAX} numbers in an observation; lower ${assignedName(MAX_ROWS)}.`
  throw new GrapevineError('option', 'local', message, { option: MAX_ROWS })
}

/**
 * A value of `maxRows` that leaves room to spare above `rows`. The value is a power of two, so that a few rows more or less seldom change
 * it.
 */
export function roomFor(rows: number): number {
  let room = LEAST_MAX_ROWS
  while (room < SPARE_ROWS_TIMES * rows) room *= 2
  return room
}

/**
 * The default `maxRows`. It leaves room above the most rows that were `seen`, and has a row for each item that an action can select or
 * control. It is lowered if the observation would otherwise exceed OBSERVATION_NUMBERS_MAX.
 */
export function defaultMaxRows(seen: number, spaces: { readonly observationSpace: BoxSpace; readonly actionSpace: Space }): number {
  const { low, parts = [] } = spaces.observationSpace
  const tables = parts.filter(({ isSequence }) => isSequence)
  const others = tables.reduce((left, { shape }) => left - shape[0]!, low.length)
  const fitting = Math.floor((OBSERVATION_NUMBERS_MAX - others) / tables.reduce((sum, { axes }) => sum + axes![1]!, 0))
  return Math.min(fitting, Math.max(roomFor(seen), addressedRows(spaces.actionSpace)))
}

function addressedRows(actions: Space): number {
  if (actions.kind === 'discrete') return actions.n
  if (actions.kind === 'box') return actions.shape[0] ?? 1
  return actions.choices.reduce((most, n) => Math.max(most, n), Math.max(actions.choices.length, actions.low.length))
}

/**
 * The error for a Sequence observation that has more rows than `maxRows`. Fault recovery must pass this error on instead of dropping the
 * episode. The error's data has `what`, the message without its advice.
 */
export function tooManyRows(subject: string, part: string, rows: number, limit: number): GrapevineError {
  const what = `${subject} returned ${rows} rows in "${part}", where ${spelled(MAX_ROWS)} is ${limit}, and no row may be dropped`
  return new GrapevineError(TOO_MANY_ROWS, 'local', `${what}; give ${assignment(MAX_ROWS, roomFor(rows))}.`, { what, part, rows, limit })
}

export function isTooManyRows(error: unknown): error is GrapevineError {
  return error instanceof GrapevineError && error.code === TOO_MANY_ROWS
}

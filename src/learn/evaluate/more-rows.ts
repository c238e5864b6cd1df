/**
 * Lets an evaluation start again with more padding if a Sequence observation has too many rows. That is possible because a policy's
 * parameters do not depend on the number of rows.
 */
import { isTooManyRows, MAX_ROWS_OPTION, maxRowsIn, roomFor } from '../../envs/contract/options/max-rows.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import { sequencesOf, withRowsOf } from '../networks/tables.ts'
import type { Played } from './match.ts'

/** Resizes the Sequence inputs of `network` to the row limit in the environment's `options`. A network without such inputs is unchanged. */
export function networkFor(network: NetworkSpec, options: Played['environment']['options']): NetworkSpec {
  const maxRows = maxRowsIn(options)
  return withRowsOf(
    network,
    sequencesOf(network).map((rows) => maxRows ?? rows),
  )
}

/** `played` with room for the rows that caused `error`. Throws `error` if it has another cause, or if dense layers read the rows. */
export function withMoreRows<P extends Played>(played: P, error: unknown): P {
  const { environment, network } = played
  if (!isTooManyRows(error) || sequencesOf(network).length === 0) throw error
  const options = { ...environment.options, [MAX_ROWS_OPTION]: roomFor(Number(error.data.rows)) }
  return { ...played, environment: { ...environment, options }, network: networkFor(network, options) }
}

/** A policy's parameters do not depend on the rows of a Sequence, so an evaluation that meets too many begins again with room for more. */
import { isTooManyRows, MAX_ROWS_OPTION, maxRowsIn, roomFor } from '../../envs/max-rows.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import { sequencesOf, withRowsOf } from '../networks/tables.ts'
import type { Played } from './match.ts'

/** `network` for an environment with these options. It stays as it is unless it has row layers for a Sequence. */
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

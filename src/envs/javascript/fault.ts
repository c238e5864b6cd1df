import { GrapevineError, messageOf } from '../../util/errors.ts'
import { isTooManyRows } from '../contract/options/max-rows.ts'
import type { Fault } from '../host/protocol.ts'
import { isPromiseRefusal } from './adapting/promises.ts'

/** The notice for what a call of the user's code threw. An error that no new instance could mend is thrown again instead. */
export function faultOf(error: unknown, place: Pick<Fault, 'row' | 'of' | 'call'>): Fault {
  const isOurs = error instanceof GrapevineError
  if (isTooManyRows(error) || isPromiseRefusal(error) || (isOurs && error.data.isFinal === true)) throw error
  const message = messageOf(error).replace(/\.$/, '')
  const problem = isOurs ? message : `it throws "${message}" again and again`
  return { ...place, reason: `${isOurs ? 'failed with' : 'threw'} "${message}"`, problem, thrown: error }
}

/**
 * Rejects if a host's answer takes more than `ms`. ssh notices a dead connection only after half a minute, and never notices a stuck disk.
 */
import { systemClock } from '../../util/system-clock.ts'
import { hostFailure } from '../channel.ts'

export function inTime<T>(answer: Promise<T>, ms: number): Promise<T> {
  const late = Promise.withResolvers<never>()
  const cancel = systemClock.after(ms, () => late.reject(hostFailure(`it did not answer within ${ms / 1_000} s`)))
  return Promise.race([answer, late.promise]).finally(cancel)
}

/** A deadline for a host's answer: ssh notices a dead connection only after half a minute, and a stuck disk never. */
import { systemClock } from '../../platform/node/clock.ts'
import { hostFailure } from '../channel.ts'

export function inTime<T>(answer: Promise<T>, ms: number): Promise<T> {
  const late = Promise.withResolvers<never>()
  const cancel = systemClock.after(ms, () => late.reject(hostFailure(`it did not answer within ${ms / 1_000} s`)))
  return Promise.race([answer, late.promise]).finally(cancel)
}

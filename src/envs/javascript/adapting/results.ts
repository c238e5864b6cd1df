/**
 * Reads the results of a custom environment's `reset` and `step`. Both Gymnasium's form and old Gym's (`done`) are accepted, as objects or
 * as arrays.
 */
import { GrapevineError } from '../../../util/errors.ts'
import { NUMBER_MAX } from '../../contract/limits.ts'
import { isList } from '../../contract/values.ts'
import { refusePromise, refuseUnawaited } from './promises.ts'

type Info = Readonly<Record<string, unknown>>

export interface Beginning {
  readonly observation: unknown
  readonly info: Info
}

/** A step's result, not yet validated. The reward and each flag are either one value for all agents or a list with one per agent. */
export interface Result extends Beginning {
  readonly reward: unknown
  readonly terminated: unknown
  readonly truncated: unknown
}

/** Reads the result of `reset`, which may also be a bare observation. Throws `environment` for a promise. */
export function readBeginning(returned: unknown): Beginning {
  refusePromise(returned, 'reset()')
  refuseUnawaited(returned, 'reset()')
  if (returned === undefined)
    throw new GrapevineError('environment', 'local', 'reset() returned nothing; it must return { observation, info }.')
  if (isObject(returned) && 'observation' in returned) return { observation: returned.observation, info: infoOf(returned.info) }
  if (Array.isArray(returned) && returned.length === 2 && isObject(returned[1]))
    return { observation: returned[0], info: infoOf(returned[1]) }
  return { observation: returned, info: {} }
}

/** Reads the result of `step`. Throws `environment` for a promise, or for anything else that is not a step result. */
export function readResult(returned: unknown): Result {
  refusePromise(returned, 'step()')
  refuseUnawaited(returned, 'step()')
  if (Array.isArray(returned) && (returned.length === 4 || returned.length === 5)) {
    const [observation, reward, done, truncated] = returned
    const info = returned.at(-1)
    return returned.length === 5
      ? { observation, reward, terminated: done, truncated, info: infoOf(info) }
      : readResult({ observation, reward, done, info })
  }
  if (!isObject(returned)) {
    const message = `step() returned ${Array.isArray(returned) ? `a list of ${returned.length}` : String(returned)}; it must return { observation, reward, terminated, truncated, info }.`
    throw new GrapevineError('environment', 'local', message)
  }
  const { observation, reward, done, terminated, truncated } = returned
  const info = infoOf(returned.info)
  // Old Gym's TimeLimit wrapper reported truncation in `info`, and set `done` as well.
  const late = truncated ?? info['TimeLimit.truncated'] ?? false
  return { observation, reward, terminated: terminated ?? (done === true && late !== true), truncated: late, info }
}

/** The `actionMask` or `action_mask` of an info or an observation. Undefined if there is none. */
export function maskIn(holder: unknown): unknown {
  if (!isObject(holder)) return undefined
  return holder.actionMask === undefined ? holder.action_mask : holder.actionMask
}

/** Throws `reward` unless the reward is one finite number whose magnitude is at most NUMBER_MAX. */
export function requireReward(reward: unknown): number {
  if (typeof reward === 'number' && reward <= NUMBER_MAX && reward >= -NUMBER_MAX) return reward
  const parts = isList(reward) ? reward.length : isObject(reward) ? Object.keys(reward).length : 0
  if (parts > 0) {
    const given =
      parts === 1 ? `${isList(reward) ? 'a list' : 'an object'} as its reward where a number` : `a reward of ${parts} numbers where one`
    const remedy = parts === 1 ? 'return the number itself' : 'return their weighted sum, or declare `agents` if each belongs to an agent'
    throw new GrapevineError('reward', 'local', `The environment's step returned ${given} is needed; ${remedy}.`)
  }
  const why = Number.isFinite(reward) ? 'which is too large to learn from' : 'not a finite number'
  throw new GrapevineError('reward', 'local', `The environment returned the reward ${String(reward)}, ${why}; correct its step().`)
}

function infoOf(info: unknown): Info {
  return isObject(info) ? info : {}
}

function isObject(value: unknown): value is Info {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !ArrayBuffer.isView(value)
}

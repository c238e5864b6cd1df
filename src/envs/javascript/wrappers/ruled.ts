/** Lets a rule in TypeScript play an instance (option.ts). The platform loads the rule, and registers it in the thread that plays it. */
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { type DeclaredSpace, leavesOf, type OwnEnvironment } from '../../contract/declared.ts'
import { isList } from '../../contract/values.ts'
import { ruleError } from '../../identity/rule.ts'
import { AHEAD, INSTANCE_KEY } from '../adapting/members.ts'
import { isPromise } from '../adapting/promises.ts'
import { type Beginning, maskIn, readBeginning, readResult } from '../adapting/results.ts'

/** A rule in the form of an environment, so that the user's program can lend one to other threads as it lends those. */
export interface Controller {
  /** The user's own object or function. Absent if that is in another thread. */
  readonly own?: object
  /** `played` is the instance that the rule plays, or its INSTANCE_KEY if another thread has it. */
  reset(options: { readonly played?: object | string | undefined }): unknown
  step(seen: { readonly observation: unknown; readonly actionMask: unknown }): unknown
}

type Members = Readonly<Record<string, unknown>>

const FORMS = 'a function from an observation to an action, or an object or class with act(observation)'

const controllers = new Map<string, () => Controller>()

export function registerRule(rule: string, make: () => Controller): void {
  controllers.set(rule, make)
}

/** `given` is what the user calls a rule. Throws `rule` if it is none. A class is constructed with `values`. */
export function controllerOf(rule: string, given: unknown, ...values: unknown[]): Controller {
  const isClass = typeof given === 'function' && /^class\b/.test(Function.prototype.toString.call(given))
  const own: Members = isClass ? guarded(rule, () => new (given as new (...values: unknown[]) => Members)(...values)) : Object(given)
  const { act = own, reset } = own
  if (typeof act !== 'function') throw ruleError(rule, `must be ${FORMS}`)
  return {
    own,
    reset: () => (typeof reset === 'function' ? reset.call(own) : undefined),
    step: ({ observation, actionMask }) => act.call(own, observation, actionMask === undefined ? {} : { actionMask }),
  }
}

/** `made`, an environment in the user's form or a built-in one, with the actions of `rule` in place of those that its `step` is given. */
export function ruled<Made extends object>(made: Made, rule: string): Made {
  const own = made as OwnEnvironment & { actionMasks?(): unknown }
  const controller = controllers.get(rule)!()
  let seen: Beginning
  let isFirst = true
  const members: Readonly<Record<PropertyKey, unknown>> = {
    // A step that is begun ahead would get the caller's action.
    [AHEAD]: undefined,
    reset(how: Parameters<OwnEnvironment['reset']>[0]) {
      const returned = own.reset(how)
      seen = readBeginning(returned)
      isFirst = true
      return returned
    },
    step() {
      const { observation, info } = seen
      const actionMask = own.actionMasks?.() ?? maskIn(info) ?? maskIn(observation)
      if (isFirst) guarded(rule, () => controller.reset({ played: Reflect.get(made, INSTANCE_KEY) ?? made }))
      isFirst = false
      const chosen = guarded(rule, () => controller.step({ observation, actionMask }))
      if (isPromise(chosen)) throw ruleError(rule, 'returned a promise; return the action itself')
      const action = formed(own.actionSpace as DeclaredSpace, chosen)
      if (action === undefined) throw ruleError(rule, `chose ${shown(chosen)}, which is no action of this environment`)
      const returned = own.step(action as never)
      seen = readResult(returned)
      return returned
    },
  }
  return new Proxy(Object.create(made) as Made, {
    get(added, name) {
      const member: unknown = Reflect.get(Object.hasOwn(added, name) ? added : Object.hasOwn(members, name) ? members : made, name)
      return typeof member === 'function' && member === Reflect.get(made, name) ? member.bind(made) : member
    },
  })
}

function guarded<Result>(rule: string, call: () => Result): Result {
  try {
    return call()
  } catch (error) {
    throw error instanceof GrapevineError ? error : ruleError(rule, `threw "${messageOf(error)}"`)
  }
}

/** `action` as a policy would give it, with continuous values clipped to their bounds. Undefined if `space` has no such action. */
function formed(space: DeclaredSpace, action: unknown): unknown {
  if (space.kind === 'dict' || space.kind === 'tuple') {
    const parts = Object.entries(space.spaces).map(([key, part]) => [key, formed(part, Object(action)[key])] as const)
    if (parts.some(([, part]) => part === undefined)) return undefined
    return space.kind === 'dict' ? Object.fromEntries(parts) : parts.map(([, part]) => part)
  }
  const values = (isList(action) ? Array.from(action) : [action])
    .flat(Infinity)
    .map((one) => (typeof one === 'boolean' ? Number(one) : one))
  if (!values.every((value): value is number => Number.isFinite(value))) return undefined
  if (space.kind === 'composite') return values.length === space.choices.length + space.low.length ? Float32Array.from(values) : undefined
  const leaf = leavesOf(space, 'actionSpace')[0]!
  if (leaf.kind === 'numbers')
    return values.length === leaf.low.length ? leaf.low.map((low, i) => Math.min(Math.max(values[i]!, low), leaf.high[i]!)) : undefined
  if (leaf.kind !== 'choices' || values.length !== leaf.counts.length) return undefined
  const isInside = values.every(
    (value, i) => Number.isInteger(value) && value >= leaf.starts[i]! && value < leaf.starts[i]! + leaf.counts[i]!,
  )
  return !isInside ? undefined : leaf.form === 'one' ? values[0] : values
}

function shown(value: unknown): string {
  return (isList(value) ? `[${Array.from(value)}]` : typeof value === 'object' ? JSON.stringify(value) : String(value)).slice(0, 100)
}

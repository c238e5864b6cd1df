/** Gives a rule the instance that it plays: as its constructor's `env`, and in place of each instance whose state it reads (holding.ts). */
import { ruleError } from '../../identity/rule.ts'
import { type Controller, controllerOf } from '../../javascript/wrappers/ruled.ts'
import { ownedInstance } from '../remote/owner.ts'
import { Holding } from './holding.ts'
import { isObject, membersOf, reachable, sourceOf } from './reach.ts'
import { StateNames } from './state.ts'

/** In so many first calls of a rule, and then once in as many, the played instance is searched for changes in place. */
const CLOSE_CALLS = 64
/** A rule that resets a model may step it only in the next call, with the action that it chose. */
const CALLS_UNTIL_STEP = 2

const TAKES_ENV = /^class\b[\s\S]*?\bconstructor\s*\(\s*(?:env|environment)\b(?!\s*=)/
const SAME_THREAD =
  "give the rule and the environment both as files, or both as values of your program; an asynchronous file's instances are out of reach"

/** `given` is what the user calls a rule. Throws `rule` if it is none. */
export function boundController(rule: string, given: unknown): Controller {
  const takesEnv = TAKES_ENV.test(sourceOf(given))
  let controller = takesEnv ? undefined : controllerOf(rule, given)
  let binding: Binding | undefined
  return {
    reset({ played }) {
      const instance = typeof played === 'string' ? ownedInstance(played) : played
      if (takesEnv && instance === undefined)
        throw ruleError(rule, `cannot be given its environment, which is in another thread; ${SAME_THREAD}`)
      if (binding === undefined || binding.played !== instance) {
        if (takesEnv) controller = controllerOf(rule, given, instance)
        binding = new Binding(rule, controller!, instance)
      }
      binding.beginEpisode()
    },
    step: (seen) => binding!.act(seen),
  }
}

class Binding {
  /** Undefined if the instance is in another thread. */
  readonly played: object | undefined
  readonly #rule: string
  readonly #controller: Controller
  #holdings: Holding[]
  /** Each environment that the rule holds, with its parts. If one of those is a model, so are all. */
  readonly #wholes: readonly Set<object>[]
  #calls = 0
  #isFirst = true

  constructor(rule: string, controller: Controller, played: object | undefined) {
    this.played = played
    this.#rule = rule
    this.#controller = controller
    this.#holdings = holdingsOf(controller.own!, played)
    this.#wholes = this.#holdings.filter(({ held }) => isEnvironment(held)).map(({ held }) => new Set(reachable(held, false)))
  }

  beginEpisode(): void {
    this.#isFirst = true
  }

  act(seen: Parameters<Controller['step']>[0]): unknown {
    const isFirst = this.#isFirst
    this.#isFirst = false
    const act = () => {
      if (isFirst) this.#controller.reset({})
      return this.#controller.step(seen)
    }
    if (this.#holdings.length === 0) return act()
    this.#calls++
    let outcome = this.#watched(act)
    // The very first call has read a copy, which may not even have had the property. The episode then begins again for the rule.
    if (this.#judge()) outcome = this.#watched(act)
    if ('error' in outcome) throw outcome.error
    return outcome.action
  }

  #watched(act: () => unknown): { readonly action: unknown } | { readonly error: unknown } {
    const ends = this.#holdings.map((holding) => holding.watch(this.#calls <= CLOSE_CALLS || this.#calls % CLOSE_CALLS === 0))
    try {
      return { action: act() }
    } catch (error) {
      return { error }
    } finally {
      for (const end of ends.reverse()) end()
    }
  }

  /** Draws the consequences of the last call, and returns whether that has bound an object. Throws `rule`. */
  #judge(): boolean {
    const models = this.#holdings.filter((holding) => !holding.isBound && holding.isModel).map(({ held }) => held)
    const wholes = this.#wholes.filter((whole) => models.some((model) => whole.has(model)))
    this.#holdings = this.#holdings.filter(({ held }) => !models.includes(held) && !wholes.some((whole) => whole.has(held)))
    let hasBound = false
    for (const holding of this.#holdings) {
      const { stale, twin, wasReset, held } = holding
      holding.bindsAtOnce = twin !== undefined && !wasReset
      if (holding.isBound || stale === undefined || (wasReset && this.#calls <= CALLS_UNTIL_STEP)) continue
      // The state of an unrelated class, which the played instance does not have, cannot stand for that instance's.
      if (twin === undefined && this.played !== undefined && isEnvironment(held) && !(stale in this.played)) continue
      if (!holding.bindsAtOnce || this.#calls > 1) throw this.#refusal(holding)
      holding.isBound = hasBound = true
    }
    return hasBound
  }

  #refusal({ held, stale }: Holding): Error {
    const name = held.constructor === Object ? 'an instance' : `a ${held.constructor.name}`
    const remedy =
      this.played === undefined
        ? SAME_THREAD
        : 'make the rule a class whose constructor takes `env`, which is then the instance that it plays'
    return ruleError(
      this.#rule,
      `reads \`${stale}\` of ${name} that is not the environment that it plays, and that nothing steps; ${remedy}`,
    )
  }
}

/** The environments that `rule` holds, and the objects that are like a part of `played`, except for those of `played` itself. */
function holdingsOf(rule: object, played: object | undefined): Holding[] {
  const parts = played === undefined ? [] : partsOf(played)
  const ofPlayed = new StateNames(parts)
  return reachable(rule, true).flatMap((held) => {
    const kind = held === rule || parts.includes(held) ? null : kindOf(held)
    if (kind === null) return []
    const twins = parts.filter((part) => kindOf(part) === kind)
    const twin = twins.length === 1 ? twins[0] : undefined
    if (!isEnvironment(held)) return twins.length === 0 ? [] : new Holding(held, twin, ofPlayed)
    const isBaseClass = held.constructor !== Object && played instanceof held.constructor
    return new Holding(held, isBaseClass ? played : twin, new StateNames(partsOf(held)))
  })
}

/** An environment, and the instances of the user's classes in it. */
function partsOf(environment: object): object[] {
  return reachable(environment, false).filter((part) => kindOf(part) !== null)
}

function isEnvironment(value: object): boolean {
  const members = membersOf(value)
  return ['step', 'reset', 'actionSpace'].every((name) => members.has(name))
}

/** What an object has in common with its counterpart in another instance. Null for code, plain data and JavaScript's own classes. */
function kindOf(value: object): string | null {
  if (typeof value === 'function' || ArrayBuffer.isView(value) || Array.isArray(value)) return null
  const own: unknown = Object.getPrototypeOf(value)?.constructor
  if (isObject(own) && !sourceOf(own).includes('[native code]')) return sourceOf(own)
  return isEnvironment(value) ? sourceOf(membersOf(value).get('step')!.value) : null
}

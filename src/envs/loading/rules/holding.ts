/**
 * One object that a rule holds, and what the rule's use of it shows. The object is the rule's own planning model if the rule sets its
 * state, or steps it along. If the rule only reads state that it never gave the object, or plans from such state, then it means the
 * instance that it plays. Reading constants, such as a mass, shows nothing. The bridge's held/holding.py decides alike.
 *
 * The object's members are replaced by accessors only while the rule acts.
 */
import { membersOf } from './reach.ts'
import type { StateNames } from './state.ts'

const DRIVING = ['step', 'reset', 'restoreState']

/** How deep, and how far along a list, an object is searched for changes. */
const SHOWN_DEPTH = 4
const SHOWN_ENTRIES = 1_000

let isQuiet = false

export class Holding {
  readonly held: object
  /** The object's counterpart in the played instance, if this thread has one. */
  readonly twin: object | undefined
  /** Whether the rule's accesses go to the twin. */
  isBound = false
  /** Whether the object is bound as soon as the rule reads its state, rather than after the call. */
  bindsAtOnce = false
  wasReset = false
  /** The first state that the rule read in this call before it had set any. */
  stale: string | undefined
  readonly #names: StateNames
  readonly #isState = new Map<string, boolean>()
  /** The twin's values when the rule first read them, by which a change in place is noticed. */
  readonly #first = new Map<string, string>()
  #isSet = false
  #isStepped = false
  #isLeftStepped = false
  #before: string | undefined

  constructor(held: object, twin: object | undefined, names: StateNames) {
    this.held = held
    this.twin = twin
    this.#names = names
  }

  /** Whether the call that has just ended has shown the object to be a model. */
  get isModel(): boolean {
    const isSetInPlace = !this.#isStepped && !this.wasReset && this.#before !== undefined && this.#before !== shown(this.held)
    return this.#isSet || this.#isLeftStepped || isSetInPlace
  }

  /** Watches one call of the rule, until the returned function is called. With `compares`, the twin is searched for changes in place. */
  watch(compares: boolean): () => void {
    const { held } = this
    this.#isSet = this.#isStepped = this.#isLeftStepped = false
    this.stale = this.#before = undefined
    const plain = new Map(Object.entries(Object.getOwnPropertyDescriptors(held)))
    const members = membersOf(held)
    const restoreStep = this.isBound ? undefined : this.#watchCopies(members)
    for (const [name, member] of members) this.#intercept(name, member, plain, compares)
    // The rule may read what only a reset would have given the object.
    for (const name of Object.keys(this.twin ?? {})) if (!members.has(name)) this.#intercept(name, {}, plain, compares)
    return () => {
      restoreStep?.()
      for (const name of [...members.keys(), ...Object.keys(this.twin ?? {})])
        if (plain.has(name)) Reflect.defineProperty(held, name, plain.get(name)!)
        else Reflect.deleteProperty(held, name)
    }
  }

  /** `plain` has the object's own properties, and takes the values that are assigned meanwhile. */
  #intercept(name: string, member: PropertyDescriptor, plain: Map<string, PropertyDescriptor>, compares: boolean): void {
    const { held, twin } = this
    const get = (): unknown => {
      if (!this.isBound && !isQuiet && !DRIVING.includes(name)) this.#noteRead(name, member, compares)
      const value: unknown = this.isBound
        ? Reflect.get(twin!, name)
        : member.get
          ? member.get.call(held)
          : (plain.get(name) ?? member).value
      if (typeof value !== 'function') return value
      return this.isBound
        ? value.bind(twin)
        : DRIVING.includes(name)
          ? (...args: unknown[]) => this.#drive(name, () => value.apply(held, args))
          : value
    }
    const set = (value: unknown): void => {
      if (this.isBound) return void Reflect.set(twin!, name, value)
      if (!isQuiet && this.#changes(name, member, false)) this.#noteSet()
      if (member.set) member.set.call(held, value)
      else plain.set(name, { configurable: true, enumerable: true, writable: true, ...plain.get(name), value })
    }
    Reflect.defineProperty(held, name, { get, set, configurable: true, enumerable: plain.get(name)?.enumerable ?? false })
  }

  #noteRead(name: string, member: PropertyDescriptor, compares: boolean): void {
    if (this.stale !== undefined || this.#isSet || !this.#changes(name, member, compares)) return
    this.stale = name
    this.isBound = this.bindsAtOnce
    this.#before ??= shown(this.held)
  }

  #noteSet(): void {
    this.#isSet ||= !this.#isStepped
    this.#isLeftStepped = false
  }

  #drive(method: string, call: () => unknown): unknown {
    if (method === 'restoreState') this.#noteSet()
    this.wasReset ||= method === 'reset'
    if (method === 'step') {
      if (!this.#isSet && !this.#isStepped) this.#isSet = this.wasReset || (this.#before ?? shown(this.held)) !== shown(this.held)
      this.#isStepped = this.#isLeftStepped = true
      this.stale ??= method
    }
    return quietly(call)
  }

  /** A rule that copies the object, and then gives the copy another state to step from, has a model too. */
  #watchCopies(members: ReadonlyMap<string, PropertyDescriptor>): (() => void) | undefined {
    const [own, step] = [Object.getPrototypeOf(this.held), members.get('step')?.value]
    if (typeof step !== 'function' || Object.hasOwn(this.held, 'step')) return undefined
    const usual = Object.getOwnPropertyDescriptor(own, 'step')
    const note = (copy: object): void => {
      if (copy === this.held || this.stale === undefined || this.#isStepped) return
      this.#isStepped = true
      this.#isSet ||= shown(copy) !== this.#before
    }
    function value(this: object, ...args: unknown[]): unknown {
      note(this)
      return step.apply(this, args)
    }
    Reflect.defineProperty(own, 'step', { value, configurable: true, writable: true })
    return () => void (usual ? Reflect.defineProperty(own, 'step', usual) : Reflect.deleteProperty(own, 'step'))
  }

  #changes(name: string, member: PropertyDescriptor, compares: boolean): boolean {
    const isCode = typeof member.value === 'function' || member.get !== undefined
    if (!this.#isState.has(name)) this.#isState.set(name, isCode ? this.#readsHidden(name, member) : this.#names.hasProperty(name))
    if (!isCode && compares && this.twin !== undefined && !this.#isState.get(name)) {
      const now = shown(Reflect.get(this.twin, name))
      if (!this.#first.has(name)) this.#first.set(name, now)
      this.#isState.set(name, this.#first.get(name) !== now)
    }
    return this.#isState.get(name)!
  }

  /** The object's own members are accessors by now, so its code is read from its class and from `member`. */
  #readsHidden(name: string, member: PropertyDescriptor): boolean {
    return this.#names.readsHidden(Object.create(Object.getPrototypeOf(this.held), { [name]: member }), name)
  }
}

/** Runs `call`, whose accesses are not the rule's. */
function quietly<Result>(call: () => Result): Result {
  const wasQuiet = isQuiet
  isQuiet = true
  try {
    return call()
  } finally {
    isQuiet = wasQuiet
  }
}

/** A value's data as text, by which changes are noticed. */
function shown(value: unknown, depth = SHOWN_DEPTH): string {
  if (typeof value !== 'object' || value === null) return typeof value === 'function' ? '' : String(value)
  if (depth === 0) return ''
  const isList = Symbol.iterator in value && ('length' in value || 'size' in value)
  const entries = isList ? Iterator.from(value as Iterable<unknown>).take(SHOWN_ENTRIES) : quietly(() => Object.values(value))
  return `[${Array.from(entries, (entry) => shown(entry, depth - 1))}]`
}

/**
 * Finds what a rule holds: in properties, private fields, collections, closures, bound functions and the variables that its code names.
 * Only V8's inspector shows closures and private fields. It is asked within this thread, and opens no port.
 */
import type { Runtime, Session } from 'node:inspector'

/** The most objects that are visited, nearest first, and the most entries of one collection. A rule may hold a large table. */
const OBJECTS_MAX = 5_000
const ENTRIES_MAX = 100
/** The most questions to the inspector about one rule. Each takes about a millisecond, and a rule may call into a large library. */
const INSPECTIONS_MAX = 200

const HANDED = 'grapevine inspected'

export function isObject(value: unknown): value is object {
  return (typeof value === 'object' && value !== null) || typeof value === 'function'
}

export function sourceOf(value: unknown): string {
  return typeof value === 'function' ? Function.prototype.toString.call(value) : ''
}

/** The properties of `value` and of its classes, of which the nearest one counts. No getter is called. */
export function membersOf(value: object): Map<string, PropertyDescriptor> {
  const members = new Map<string, PropertyDescriptor>()
  for (let own = value; own !== null && own !== Object.prototype && own !== Function.prototype; own = Object.getPrototypeOf(own))
    for (const [name, member] of Object.entries(Object.getOwnPropertyDescriptors(own)))
      if (name !== 'constructor' && !members.has(name)) members.set(name, member)
  return members
}

/** The objects that `root` can reach. With `inCode`, also through its functions and private fields. */
export function reachable(root: object, inCode: boolean): object[] {
  const found = new Set([root])
  const session = inCode ? connected() : null
  let inspections = 0
  try {
    for (const value of found) {
      if (found.size > OBJECTS_MAX) break
      const isClosed = typeof value === 'function' || /(?<![\w'"`])#\w/.test(sourceOf(Object.getPrototypeOf(value)?.constructor))
      const hidden = session !== null && isClosed && inspections++ < INSPECTIONS_MAX ? inspected(session, value) : []
      for (const one of [...visible(value, inCode), ...hidden]) if (isObject(one) && one !== globalThis) found.add(one)
    }
  } finally {
    session?.disconnect()
  }
  return [...found]
}

function visible(value: object, inCode: boolean): unknown[] {
  if (ArrayBuffer.isView(value) || (typeof value === 'function' && !inCode)) return []
  if (Array.isArray(value) || value instanceof Map || value instanceof Set) return [...value.values().take(ENTRIES_MAX)]
  if (value instanceof WeakRef) return [value.deref()]
  // Node's own globals are not enumerable, or are functions.
  const globals = [...wordsOf(value)].map((name) => Object.getOwnPropertyDescriptor(globalThis, name))
  const members = [...membersOf(value).values(), ...globals.filter((one) => one?.enumerable && typeof one.value === 'object')]
  return members.flatMap((member) => [member!.value, member!.get]).filter((one) => !/^function [\w$]+\(\) \{ \[native/.test(sourceOf(one)))
}

function wordsOf(value: unknown): Set<string> {
  return new Set(sourceOf(value).match(/[\p{ID_Start}_$][\p{ID_Continue}$]*/gu))
}

/** Null in a runtime without an inspector. */
function connected(): Session | null {
  try {
    const session = new (process.getBuiltinModule('node:inspector').Session)()
    session.connect()
    return session
  } catch {
    return null
  }
}

type Properties = Runtime.GetPropertiesReturnType & { readonly privateProperties?: readonly Runtime.PropertyDescriptor[] }

/** The private fields of `value`, what it is bound to, and those variables around it that its code names. */
function inspected(session: Session, value: object): unknown[] {
  // A session in its own thread answers before `post` returns.
  const ask = <Answer>(method: string, parameters: object): Partial<Answer> => {
    let answer: Partial<Answer> = {}
    session.post(`Runtime.${method}`, parameters, (_, result) => {
      answer = (result ?? {}) as Partial<Answer>
    })
    return answer
  }
  const propertiesOf = (one?: Runtime.RemoteObject) => ask<Properties>('getProperties', { objectId: one?.objectId, ownProperties: true })
  const handed: unknown[] = [value]
  Reflect.set(globalThis, HANDED, handed)
  const [list, own] = ['', '[0]'].map(
    (part) => ask<Runtime.EvaluateReturnType>('evaluate', { expression: `this['${HANDED}']${part}`, silent: true }).result,
  )
  Reflect.deleteProperty(globalThis, HANDED)
  const { internalProperties = [], privateProperties = [] } = propertiesOf(own)
  const words = wordsOf(value)
  const scopes = internalProperties.flatMap((one) => (one.name === '[[Scopes]]' ? (propertiesOf(one.value).result ?? []) : []))
  const variables = scopes
    .filter((scope) => scope.value?.objectId !== undefined && scope.value.description !== 'Global')
    .flatMap((scope) => propertiesOf(scope.value).result ?? [])
    // An inner variable hides an outer one of its name.
    .filter(({ name }) => words.delete(name))
  const bound = internalProperties.filter(({ name }) => /^\[\[(Bound|TargetFunction)/.test(name))
  const objects = [...privateProperties, ...bound, ...variables].flatMap((one) =>
    one.value?.objectId ? { objectId: one.value.objectId } : [],
  )
  ask('callFunctionOn', { objectId: list?.objectId, functionDeclaration: 'function (...all) { this.push(...all) }', arguments: objects })
  return handed.slice(1)
}

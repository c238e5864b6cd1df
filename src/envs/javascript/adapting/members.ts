/** Lists the members of a custom environment that Grapevine uses, for proxies that stand in for an instance. */
import type { Ahead } from '../../contract/types.ts'

export const DATA_MEMBERS = ['observationSpace', 'actionSpace', 'agents', 'players'] as const

const METHODS = [
  ...['reset', 'step', 'close', 'actionMasks', 'saveState', 'restoreState', 'render'],
  ...['computeReward', 'computeTerminated', 'compute_reward', 'compute_terminated'],
]

/** What a proxy must know about an instance. */
export interface InstanceFacts {
  /** The spaces, `agents` and `players`. */
  readonly members: Readonly<Record<string, unknown>>
  readonly methods: readonly string[]
}

export function factsOf(own: object): InstanceFacts {
  return { members: Object.fromEntries(DATA_MEMBERS.map((name) => [name, Reflect.get(own, name)])), methods: methodsOf(own) }
}

export function methodsOf(own: object): string[] {
  return METHODS.filter((name) => typeof Reflect.get(own, name) === 'function')
}

/**
 * The key under which the proxy of an instance in another thread offers its `Ahead`, the interface that starts calls without waiting. That
 * `Ahead` takes actions in the environment's own form.
 */
export const AHEAD = Symbol('ahead')

/** The key under which such a proxy has a text by which the other thread finds the instance. */
export const INSTANCE_KEY = Symbol('instance key')

/**
 * Returns the interface that starts calls of `own` without waiting, adapted to take flat actions, which `native` converts. Returns
 * undefined unless `own` stands for an instance in another thread.
 */
export function aheadOf(own: object, native: (action: number | Float32Array) => unknown): Ahead | undefined {
  const ahead: Ahead<unknown> | undefined = Reflect.get(own, AHEAD)
  return ahead && { ...ahead, step: (action) => ahead.step(native(action)) }
}

/**
 * Returns `ahead` with a `reset` that does nothing. A wrapper that changes the options of a reset needs this, because a reset that was
 * started in advance would get the unchanged options.
 */
export function withoutResets(ahead: Ahead | undefined): Ahead | undefined {
  return ahead && { ...ahead, reset: () => undefined }
}

/** The members of a custom environment that Grapevine uses, for code that stands in for an instance. */
import type { Ahead } from '../types.ts'

export const DATA_MEMBERS = ['observationSpace', 'actionSpace', 'agents', 'players'] as const

const METHODS = [
  ...['reset', 'step', 'close', 'actionMasks', 'saveState', 'restoreState', 'render'],
  ...['computeReward', 'computeTerminated', 'compute_reward', 'compute_terminated'],
]

export function methodsOf(own: object): string[] {
  return METHODS.filter((name) => typeof Reflect.get(own, name) === 'function')
}

/** The key under which a remote instance offers its `Ahead`, with actions in the environment's own form. */
export const AHEAD = Symbol('ahead')

/** The `Ahead` of `own` for flat actions, which `native` converts. Undefined unless `own` is remote. */
export function aheadOf(own: object, native: (action: number | Float32Array) => unknown): Ahead | undefined {
  const ahead: Ahead<unknown> | undefined = Reflect.get(own, AHEAD)
  return ahead && { ...ahead, step: (action) => ahead.step(native(action)) }
}

/** For a wrapper that changes the options of a reset, which therefore cannot begin ahead. */
export function withoutResets(ahead: Ahead | undefined): Ahead | undefined {
  return ahead && { ...ahead, reset: () => undefined }
}

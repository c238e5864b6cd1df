/**
 * Pure conversions between one agent's observations and actions and the padded rows of a shared policy (see padding.ts). A role is a group
 * of agents that have the same observation and action spaces.
 */
import type { Role } from '../../../ports/policy.ts'

/** Pads `own`, a flat observation of role `index`, to a row of `width` inputs that ends with the one-hot role. */
export function paddedObservation(roles: readonly Role[], index: number, own: Float32Array, width: number): Float32Array {
  const row = new Float32Array(width)
  let at = 0
  for (const { from, size } of roles[index]!.inputs) {
    row.set(own.subarray(at, at + size), from)
    at += size
  }
  row[width - roles.length + index] = 1
  return row
}

/** Pads `own`, the role's action mask, to the `shared` discrete components. A component that the role lacks allows only its first value. */
export function paddedMask({ choices }: Role, shared: readonly number[], own: Uint8Array): Uint8Array {
  const flags = new Uint8Array(shared.reduce((sum, n) => sum + n, 0))
  let from = 0
  let to = 0
  for (const [k, n] of shared.entries()) {
    const count = choices[k] ?? 0
    flags.set(count === 0 ? [1] : own.subarray(from, from + count), to)
    from += count
    to += n
  }
  return flags
}

/**
 * Extracts the role's own action from a shared action whose discrete components have the sizes `shared`. Returns a number for a single
 * discrete component, otherwise the discrete components followed by the continuous ones.
 */
export function ownAction({ choices, numbers }: Role, shared: readonly number[], action: number | Float32Array): number | Float32Array {
  const row = typeof action === 'number' ? [action] : action
  // An agent that is not in the episode at present has no mask that restricts it to its own actions, so the values are clamped.
  const own = [...choices.map((n, k) => Math.min(row[k]!, n - 1)), ...numbers.map((column) => row[shared.length + column]!)]
  return own.length === 1 && numbers.length === 0 ? own[0]! : Float32Array.from(own)
}

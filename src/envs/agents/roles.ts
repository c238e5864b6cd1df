/** Between what an agent sees and does and the rows of a policy that it shares with agents whose spaces differ (padding.ts). Pure. */
import type { Role } from '../../ports/policy.ts'

/** `own`: a flat observation of role `index`, as a row of `width` inputs. */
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

/** `own`: a flag for each of the role's choices, among the choices `shared` by all. One that the role lacks allows its first value alone. */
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

/** The role's part of an action that has the choices `shared` by all: a number where that is one choice, else its choices and then its numbers. */
export function ownAction({ choices, numbers }: Role, shared: readonly number[], action: number | Float32Array): number | Float32Array {
  const row = typeof action === 'number' ? [action] : action
  // No mask keeps an absent agent among its own choices.
  const own = [...choices.map((n, k) => Math.min(row[k]!, n - 1)), ...numbers.map((column) => row[shared.length + column]!)]
  return own.length === 1 && numbers.length === 0 ? own[0]! : Float32Array.from(own)
}

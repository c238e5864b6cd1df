/** Draws the consequence that table.ts gives a finding, for the command line and both libraries. */
import { flag } from '../advice.ts'
import { GrapevineError } from '../errors.ts'
import { codesOf } from './table.ts'

export interface Standing {
  /** The codes of `--accept`, with those that the run remembers. */
  readonly accepted: readonly string[]
  /** Whether another peer has created the run. That peer's user has then decided about the run itself. */
  readonly hasJoined?: boolean
}

/** The codes in a value of `accept`, which is a code, several with commas between them, or a list of such. */
export function acceptedIn(value: unknown): string[] {
  const codes = [value ?? []].flat().flatMap((one) => String(one).split(','))
  return codes.map((code) => code.trim().toLowerCase().replaceAll('-', '_'))
}

/**
 * The accepted `codes` that hold for the rest of a run. `environment_differs` does not, because it covers only the difference that was found
 * when it was given (daemon/sample/accepted.ts).
 */
export function lasting(codes: readonly string[]): string[] {
  return codes.filter((code) => code !== 'environment_differs')
}

/** Whether the finding `code` ends this peer. */
export function isRefused(code: string, { accepted, hasJoined = false }: Standing): boolean {
  return !accepted.includes(code) && (isLeaving(code) || (!hasJoined && codesOf('refuse').includes(code)))
}

/** Whether a peer that has failed with the error `code` has left because of a finding. */
export function isLeaving(code: string | undefined): boolean {
  return code !== undefined && codesOf('leave').includes(code)
}

/**
 * Throws a GrapevineError with the finding's code if the finding ends this peer, and otherwise calls `warn`. `message` has the evidence
 * and the remedy, and must be true in both cases.
 */
export function applyFinding(code: string, message: string, standing: Standing, warn: (code: string, message: string) => void): void {
  if (isRefused(code, standing)) throw new GrapevineError(code, 'local', `${message} If you mean it, add ${flag('accept', code)}.`)
  warn(code, message)
}

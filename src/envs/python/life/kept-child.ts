/**
 * Lets a bridge thread keep one Python process without instances between two jobs, so that a rehearsal imports the environment only once
 * (`keepPythonProcess` in bridge-thread.ts).
 */

import type { PythonTask } from '../../identity/python-names.ts'
import type { PythonChild } from '../child.ts'
import type { BridgeOptions } from '../tasks/options.ts'

/** What a process has imported, and how it was started. */
interface Imported {
  readonly task: PythonTask
  readonly options: Pick<BridgeOptions, 'python' | 'hashSeed'>
}

let kept: { readonly child: PythonChild; readonly key: string } | null = null

/** A process that is importing Gymnasium, and none of the user's code, for a job that is still to come. */
let spare: { readonly child: Promise<PythonChild | null>; readonly key: string } | null = null

function keyOf({ task, options }: Imported): string {
  return JSON.stringify([options.python, options.hashSeed, task])
}

/** Closes the child's instances. The child is then kept if it `mayStay` and they have left nothing behind, and is otherwise ended. */
export async function leaveChild(child: PythonChild, imported: Imported, mayStay: boolean): Promise<void> {
  if (mayStay && (await child.release())) kept = { child, key: keyOf(imported) }
  else await child.stop(false)
}

export function keepSpare(imported: Imported, child: Promise<PythonChild>): void {
  spare = { child: child.catch(() => null), key: keyOf(imported) }
}

/** The kept or the spare process, if it suits what is `wanted`. A kept one that does not is ended first, because its import may hold a port or a licence. */
export async function takeKeptChild(wanted: Imported | null): Promise<PythonChild | null> {
  const left = kept
  kept = null
  if (wanted !== null && left?.key === keyOf(wanted) && left.child.isIdle) return left.child
  await left?.child.stop(false)
  if (wanted === null || spare?.key !== keyOf(wanted)) return null
  const { child } = spare
  spare = null
  return child
}

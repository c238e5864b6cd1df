/** Lets Ctrl-C break into synchronous work of the main thread, during which no signal listener can run. */
import { runInThisContext } from 'node:vm'

/** Calls `onCtrlC` in place of returning from `work` if Ctrl-C arrives meanwhile. The signal's listeners are not called. */
export function untilCtrlC<T>(work: () => T, onCtrlC: (error: unknown) => T): T {
  // Only a `vm` script can be interrupted, and a script sees only globals.
  const key = Symbol.for('grapevine: interruptible')
  Reflect.set(globalThis, key, work)
  try {
    return runInThisContext(`globalThis[Symbol.for('${key.description}')]()`, { breakOnSigint: true, displayErrors: false })
  } catch (error) {
    if ((error as NodeJS.ErrnoException | null)?.code === 'ERR_SCRIPT_EXECUTION_INTERRUPTED') return onCtrlC(error)
    throw error
  } finally {
    Reflect.deleteProperty(globalThis, key)
  }
}

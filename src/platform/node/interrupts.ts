/**
 * Closes environments on Ctrl-C in commands that have no signal handler of their own, and then ends the process with the same signal. If
 * the program already listens for a signal, that signal is left to the program.
 */
import { runInThisContext } from 'node:vm'
import { closeEverything } from '../../envs/life/instances.ts'

const SIGNALS = ['SIGINT', 'SIGTERM'] as const

function closeAndResignal(signal: NodeJS.Signals): void {
  closeEverything()
  process.kill(process.pid, signal)
}

/** Installs the handlers, for use while this thread waits for other threads that hold environments. The returned function removes them. */
export function closeOnSignals(): () => void {
  const unheard = SIGNALS.filter((signal) => process.listenerCount(signal) === 0)
  for (const signal of unheard) process.on(signal, closeAndResignal)
  return () => {
    for (const signal of unheard) process.off(signal, closeAndResignal)
  }
}

/**
 * Makes synchronous `work` interruptible by Ctrl-C. Use it for stepping environments in this thread, where no signal handler could run
 * until the work ends.
 */
export function interruptible<T>(work: () => T): T {
  if (process.listenerCount('SIGINT') > 0) return work()
  // Only a `vm` script can be interrupted, and a script sees only globals.
  const key = Symbol.for('grapevine: interruptible')
  Reflect.set(globalThis, key, work)
  try {
    return runInThisContext(`globalThis[Symbol.for('${key.description}')]()`, { breakOnSigint: true, displayErrors: false })
  } catch (error) {
    if ((error as NodeJS.ErrnoException | null)?.code === 'ERR_SCRIPT_EXECUTION_INTERRUPTED') closeAndResignal('SIGINT')
    throw error
  } finally {
    Reflect.deleteProperty(globalThis, key)
  }
}

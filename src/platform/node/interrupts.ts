/**
 * Commands that leave Ctrl-C to the system would end without closing their environments. Here they close them first, and then end by the same signal.
 * A program that listens to a signal itself is left alone.
 */
import { runInThisContext } from 'node:vm'
import { closeEverything } from '../../envs/python/life/instances.ts'

const SIGNALS = ['SIGINT', 'SIGTERM'] as const

function leave(signal: NodeJS.Signals): void {
  closeEverything()
  process.kill(process.pid, signal)
}

/** For as long as this thread waits for others that have environments; the returned function ends it. */
export function closeOnSignals(): () => void {
  const unheard = SIGNALS.filter((signal) => process.listenerCount(signal) === 0)
  for (const signal of unheard) process.on(signal, leave)
  return () => {
    for (const signal of unheard) process.off(signal, leave)
  }
}

/** For `work` that steps environments in this thread, where no listener can run before it ends. */
export function interruptible<T>(work: () => T): T {
  if (process.listenerCount('SIGINT') > 0) return work()
  // Only a script can be broken off, and it sees nothing but globals.
  const key = Symbol.for('grapevine: interruptible')
  Reflect.set(globalThis, key, work)
  try {
    return runInThisContext(`globalThis[Symbol.for('${key.description}')]()`, { breakOnSigint: true, displayErrors: false })
  } catch (error) {
    if ((error as NodeJS.ErrnoException | null)?.code === 'ERR_SCRIPT_EXECUTION_INTERRUPTED') leave('SIGINT')
    throw error
  } finally {
    Reflect.deleteProperty(globalThis, key)
  }
}

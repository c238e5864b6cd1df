/**
 * Closes environments on Ctrl-C in commands that have no signal handler of their own, and then ends the process with the same signal. If
 * the program already listens for a signal, that signal is left to the program.
 */
import { untilCtrlC } from '../../envs/host/life/ctrl-c.ts'
import { closeEverything } from '../../envs/host/life/instances.ts'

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
  return untilCtrlC(work, (error) => {
    closeAndResignal('SIGINT')
    throw error
  })
}

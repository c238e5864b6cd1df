/**
 * Ctrl-C and SIGTERM during `train`. Ctrl-C ends training, and the program continues with the policy so far. SIGTERM ends training too, and
 * then the process, unless the program listens for that signal. A second signal has its usual effect.
 */

import { SAME_SIGNAL_MS } from '../../session/limits.ts'

const SIGNALS = ['SIGINT', 'SIGTERM'] as const

/** The signal listeners of all calls of `train`, to tell them apart from the program's own listeners. */
const ours = new WeakSet<object>()

/** Calls `stop` at the first signal. `release` removes the listeners. */
export function onInterrupt(stop: () => void): { release(): void } {
  let isTerminated = false
  let timer: NodeJS.Timeout | undefined
  const remove = (): void => {
    clearTimeout(timer)
    for (const signal of SIGNALS) process.off(signal, listener)
  }
  const listener = (signal: NodeJS.Signals): void => {
    isTerminated ||= signal === 'SIGTERM' && process.listeners(signal).every((one) => ours.has(one))
    // Keep listening for a moment, because npm forwards the terminal's Ctrl-C, which therefore arrives twice.
    timer ??= setTimeout(remove, SAME_SIGNAL_MS)
    stop()
  }
  ours.add(listener)
  // This listener must run first to see the program's listeners, because a listener that was added with `once` is removed when it runs.
  for (const signal of SIGNALS) process.prependListener(signal, listener)
  return {
    release() {
      remove()
      if (isTerminated && process.listenerCount('SIGTERM') === 0) process.kill(process.pid, 'SIGTERM')
    },
  }
}

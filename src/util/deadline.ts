/** Timeouts for asynchronous work. The caller supplies the clock, which may be real or virtual. */
import { follow } from './abort.ts'

interface Timer {
  /** Calls `callback` once, `ms` from now, unless the returned function was called before. */
  after(ms: number, callback: () => void): () => void
}

/** Waits for `work`, but no longer than `ms`. `work` should not reject. */
export async function within(timer: Timer, ms: number, work: Promise<unknown>): Promise<void> {
  const late = Promise.withResolvers<void>()
  const cancel = timer.after(ms, late.resolve)
  await Promise.race([work, late.promise])
  cancel()
}

/**
 * Runs `work` with a signal that aborts when `parent` does, or with the reason `late` after `ms`. It leaves no timer or listener behind.
 */
export async function withDeadline<T>(
  timer: Timer,
  ms: number,
  parent: AbortSignal,
  late: Error,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const deadline = new AbortController()
  const unlink = follow(parent, deadline)
  const cancel = timer.after(ms, () => deadline.abort(late))
  try {
    return await work(deadline.signal)
  } finally {
    cancel()
    unlink()
  }
}

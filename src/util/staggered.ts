/**
 * Tries several alternatives ("ways"), such as a peer's addresses, in parallel with staggered starts.
 * [Happy Eyeballs, RFC 8305, section 5]
 */

interface Timer {
  after(ms: number, run: () => void): () => void
}

export interface StaggeredOptions<Way, Found> {
  readonly clock: Timer
  /** Tries one alternative. `signal` aborts if another succeeds first. */
  readonly attempt: (way: Way, signal: AbortSignal) => Promise<Found>
  /** Milliseconds before the next alternative starts, unless the current one fails sooner. */
  readonly headStartMs: number
  readonly signal: AbortSignal
}

/**
 * Resolves with the first successful attempt, and cancels the others. Each attempt starts when the previous one has failed or used up its
 * head start. If all fail, it rejects with the first alternative's error. It also rejects if `signal` aborts. `ways` must not be empty.
 */
export async function firstThatWorks<Way, Found>(
  ways: readonly Way[],
  { clock, attempt, headStartMs, signal }: StaggeredOptions<Way, Found>,
): Promise<Found> {
  if (ways.length === 0) throw new RangeError('no way was given')
  signal.throwIfAborted()
  const ended = Promise.withResolvers<Found>()
  const others = new AbortController()
  const failures = new Map<number, unknown>()
  let begun = 0
  let cancel = () => {}
  const begin = () => {
    cancel()
    const mine = begun++
    if (begun < ways.length) cancel = clock.after(headStartMs, begin)
    attempt(ways[mine]!, others.signal).then(ended.resolve, (error: unknown) => {
      failures.set(mine, error)
      if (failures.size === ways.length) ended.reject(failures.get(0))
      else if (begun < ways.length && !others.signal.aborted) begin()
    })
  }
  const giveUp = () => ended.reject(signal.reason)
  signal.addEventListener('abort', giveUp, { once: true })
  begin()
  try {
    return await ended.promise
  } finally {
    cancel()
    signal.removeEventListener('abort', giveUp)
    others.abort(new Error('another way was quicker'))
  }
}

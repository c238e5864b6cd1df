/**
 * A virtual clock. Timers fire in the order of their due times, and then of their creation. Between two timers, all pending promise
 * callbacks run (one real `setImmediate` drains the microtasks). Time passes only inside `run`.
 */
import type { Clock } from '../ports/clock.ts'
import { sleepOn } from '../util/abort.ts'

/** Cancelled timers are removed from the heap only once there are more than this many. */
const MIN_SWEPT_TIMERS = 1_024

interface Timer {
  readonly dueMs: number
  readonly order: number
  /** The callback, or null once the timer has been cancelled or has fired. */
  fire: (() => void) | null
}

export class VirtualClock implements Clock {
  readonly sleep = sleepOn((ms, run) => this.after(ms, run))
  readonly #startUnixSeconds: number
  /** Binary heap by (dueMs, order). */
  readonly #timers: Timer[] = []
  #nowMs = 0
  #order = 0
  #cancelled = 0

  constructor(startUnixSeconds = 1_700_000_000) {
    this.#startUnixSeconds = startUnixSeconds
  }

  now(): number {
    return this.#nowMs
  }

  unixSeconds(): number {
    return this.#startUnixSeconds + Math.floor(this.#nowMs / 1_000)
  }

  after(ms: number, run: () => void): () => void {
    const timer: Timer = { dueMs: this.#nowMs + Math.max(0, ms), order: this.#order++, fire: run }
    this.#push(timer)
    return () => {
      if (timer.fire === null) return
      timer.fire = null
      if (++this.#cancelled > MIN_SWEPT_TIMERS && 2 * this.#cancelled > this.#timers.length) this.#sweep()
    }
  }

  /** Advances virtual time by `ms`, but stops early once `until` returns true. `until` is checked before each timer. */
  async run(ms: number, until: () => boolean = () => false): Promise<void> {
    const endMs = this.#nowMs + ms
    await settle()
    while (!until()) {
      const next = this.#timers[0]
      if (next === undefined || next.dueMs > endMs) break
      this.#pop()
      const { fire } = next
      if (fire === null) {
        this.#cancelled--
        continue
      }
      // Mark the timer as fired, so that cancelling it does nothing.
      next.fire = null
      this.#nowMs = next.dueMs
      fire()
      await settle()
    }
    if (!until()) this.#nowMs = endMs
  }

  /** Advances virtual time just until `work` settles, and returns or throws its result. Throws if `limitMs` passes first. */
  async during<T>(work: Promise<T>, limitMs: number): Promise<T> {
    let settled = false
    const done = work.finally(() => {
      settled = true
    })
    done.catch(() => undefined)
    await this.run(limitMs, () => settled)
    if (!settled) throw new Error(`Simulated work did not end within ${limitMs} virtual milliseconds.`)
    return done
  }

  /** Forgets cancelled timers. The deadlines of answered requests would otherwise pile up until they are due. */
  #sweep(): void {
    const waiting = this.#timers.filter((timer) => timer.fire !== null)
    this.#timers.length = 0
    this.#cancelled = 0
    // A sorted array is a valid heap.
    for (const timer of waiting.sort((a, b) => (before(a, b) ? -1 : 1))) this.#timers.push(timer)
  }

  #push(timer: Timer): void {
    const heap = this.#timers
    let i = heap.push(timer) - 1
    while (i > 0) {
      const parent = (i - 1) >> 1
      if (!before(timer, heap[parent]!)) break
      heap[i] = heap[parent]!
      i = parent
    }
    heap[i] = timer
  }

  #pop(): void {
    const heap = this.#timers
    const last = heap.pop()!
    if (heap.length === 0) return
    let i = 0
    for (;;) {
      let child = 2 * i + 1
      if (child >= heap.length) break
      if (child + 1 < heap.length && before(heap[child + 1]!, heap[child]!)) child++
      if (!before(heap[child]!, last)) break
      heap[i] = heap[child]!
      i = child
    }
    heap[i] = last
  }
}

function before(a: Timer, b: Timer): boolean {
  return a.dueMs < b.dueMs || (a.dueMs === b.dueMs && a.order < b.order)
}

/** Every microtask that is ready, and those that they make ready, run before this resolves. */
function settle(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}

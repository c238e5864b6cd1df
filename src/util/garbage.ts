/**
 * Triggers garbage collection in this thread on demand, because V8 frees the memory of buffers late. V8 does not count shared memory at
 * all, so a thread that allocates little else never frees it. For other buffers, some tens of MiB trigger a full collection, where a
 * young-generation one would be enough.
 */
import { runInNewContext } from 'node:vm'
import { setFlag, withFlags } from './threads/v8-flags.ts'

type Collect = (options: { type: 'minor' | 'major' }) => void

/**
 * V8's `gc` function. It is obtained on first use, because that needs a new context and may wait for a thread that has V8's flags locked
 * while it compiles WebAssembly.
 */
let gc: Collect | null = null

/**
 * The fallback if V8's `gc` function is unavailable. The inspector can only run a full collection, so young-generation ones are left to V8.
 */
function collectWithoutFlag({ type }: Parameters<Collect>[0]): void {
  if (type === 'minor' || !process.features.inspector) return
  const session = new (process.getBuiltinModule('node:inspector').Session)()
  session.connect()
  session.post('HeapProfiler.collectGarbage', () => setImmediate(() => session.disconnect()))
}

/**
 * Lets this process's heaps grow to four times their live size before a full collection. Otherwise V8 counts large buffers towards its
 * limit, and starts a full collection at every second exchange of 4 MB of parameters. Each of those marks 25 MB of live objects, and
 * discards compiled code.
 */
export function markSeldom(): void {
  setFlag('--heap-growing-percent=300')
}

/**
 * After every `atBytes` of reported garbage, runs a collection in the next turn of the event loop. It covers the young generation, or with
 * `all` the whole heap.
 */
export class Garbage {
  readonly #atBytes: number
  readonly #type: 'minor' | 'major'
  #bytes = 0
  #due = false

  constructor(atBytes: number, { all = false } = {}) {
    this.#atBytes = atBytes
    this.#type = all ? 'major' : 'minor'
  }

  /** Reports `bytes` of buffers that will soon be garbage. */
  add(bytes: number): void {
    this.#bytes += bytes
    if (this.#bytes < this.#atBytes || this.#due) return
    this.#due = true
    setImmediate(() => {
      this.#due = false
      this.#bytes = 0
      gc ??= (withFlags(['--expose-gc'], () => runInNewContext('globalThis.gc')) as Collect | undefined) ?? collectWithoutFlag
      gc({ type: this.#type })
    })
  }
}

/** The size in bytes of a typed array, or the total of an object's typed-array properties. */
export function arrayBytes(value: unknown): number {
  const values = ArrayBuffer.isView(value) ? [value] : Object.values(Object(value))
  return values.reduce((sum: number, each) => sum + (ArrayBuffer.isView(each) ? each.byteLength : 0), 0)
}

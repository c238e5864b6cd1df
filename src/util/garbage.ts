/**
 * Collects this thread's garbage on demand. V8 looks at the memory behind buffers late. It does not count shared memory, so a thread that allocates
 * little else keeps it for ever. For some ten MiB of other buffers it marks the whole heap, where a look at the young objects would do.
 */
import { runInNewContext } from 'node:vm'
import { setFlag, withFlags } from './threads/v8-flags.ts'

type Collect = (options: { type: 'minor' | 'major' }) => void

/** Made at first use: that takes a new context, and waits for a thread that compiles kernels. */
let gc: Collect | null = null

/** The inspector collects everything or nothing; young objects are left to V8. */
function collectWithoutFlag({ type }: Parameters<Collect>[0]): void {
  if (type === 'minor' || !process.features.inspector) return
  const session = new (process.getBuiltinModule('node:inspector').Session)()
  session.connect()
  session.post('HeapProfiler.collectGarbage', () => setImmediate(() => session.disconnect()))
}

/**
 * Heaps of this process may grow to four times what is alive before all of it is marked. Otherwise V8 counts large buffers against its limit, marks
 * 25 MB of live objects at every second exchange of 4 MB, and drops compiled code with them.
 */
export function markSeldom(): void {
  setFlag('--heap-growing-percent=300')
}

/** Collects what is young, or with `all` everything, in the next turn of the event loop after every `atBytes` of garbage. */
export class Garbage {
  readonly #atBytes: number
  readonly #type: 'minor' | 'major'
  #bytes = 0
  #due = false

  constructor(atBytes: number, { all = false } = {}) {
    this.#atBytes = atBytes
    this.#type = all ? 'major' : 'minor'
  }

  /** So many bytes of buffers were made that will soon be of no use. */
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

/** Of the arrays in a value, in bytes. */
export function arrayBytes(value: unknown): number {
  const values = ArrayBuffer.isView(value) ? [value] : Object.values(Object(value))
  return values.reduce((sum: number, each) => sum + (ArrayBuffer.isView(each) ? each.byteLength : 0), 0)
}

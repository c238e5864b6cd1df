/**
 * Helper threads for large batches. They run parts of a batch (parts.ts) through a kernel program (assembly/program.ts) on the shared
 * memory, each with its own kernel instance.
 *
 * Work is handed out through a control block of Int32 words in that memory. The caller describes a pass and writes the number of parts to
 * OPEN. Every thread, including the caller, claims a part by decrementing OPEN, and increments DONE when it has finished. So the caller
 * never waits for a helper that has not claimed a part, and does all the work if no helper starts. Helpers end
 * with the thread that started them.
 *
 * This module is its own worker entry point, so it works the same in the source tree and in the published package.
 */

import { isMainThread, workerData } from 'node:worker_threads'
import { flag } from '../../../util/advice.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { ownEntry } from '../../../util/own-files.ts'
import { newWorker } from '../../../util/threads/new-worker.ts'
import { awaitWord } from '../../../util/threads/shared.ts'
import { HELPER_DEADLINE_MS, HELPER_START_MS } from './limits.ts'
import { instantiate, type KernelExports, type Kernels } from './load.ts'
import type { Heap } from './memory.ts'
import { firstRowOf, partsOf } from './parts.ts'
import { Payoff } from './payoff.ts'

/** Indices into the control block. OPEN and DONE are in different cache lines, and the description of a pass begins at PASS. */
const OPEN = 0
const DONE = 16
/** The index of the word that counts the helpers that have started. */
const READY = 17
const PASS = 32

/** A pass over a batch; addresses and strides in bytes. */
export type SharedPass = readonly [
  /** The address of the caller's steps. The steps of helper i (from 1) are i * `stepsStride` bytes after them. */
  steps: number,
  stepsStride: number,
  count: number,
  chunk: number,
  parameters: number,
  observations: number,
  /** The address of the first part's gradient, or 0 in a forward pass. */
  gradient: number,
  /** The address of the second part's gradient. Those of later parts follow at intervals of `partialStride`. */
  partials: number,
  partialStride: number,
  batch: number,
]

const PASS_WORDS: SharedPass['length'] = 10

interface HelperData {
  readonly helper: 'kernels'
  readonly memory: WebAssembly.Memory
  readonly module: WebAssembly.Module
  readonly build: Kernels['build']
  /** The address of the control block. */
  readonly control: number
  /** The helper's number, from 1. */
  readonly thread: number
}

export class Helpers {
  readonly count: number
  readonly #taker: PartTaker
  readonly #payoffs = new WeakMap<object, Payoff>()
  #awaited = false

  constructor({ memory, module, build, exports }: Kernels, heap: Heap, count: number) {
    const control = heap.allocate((PASS + PASS_WORDS) * 4)
    this.count = count
    this.#taker = new PartTaker(exports, memory, control, 0)
    for (let thread = 1; thread <= count; thread++) {
      const data: HelperData = { helper: 'kernels', memory, module, build, control, thread }
      const worker = newWorker(ownEntry('engines/wasm/kernels/helper'), { workerData: data, name: 'kernels', stdout: false, stderr: false })
      // A helper that fails to start is harmless, because it claims no parts.
      worker.on('error', () => undefined)
      worker.unref()
    }
  }

  /**
   * Times `work`, a pass of the given `kind` over `batch` rows. `work` is told whether to use the helpers, based on earlier timings of that
   * kind.
   */
  timed(kind: object, batch: number, work: (shares: boolean) => void): void {
    // Wait for the helpers to start, or the first timings would suggest that they do not help.
    if (!this.#awaited) awaitWord(this.#taker.words, READY, (ready) => ready === this.count, HELPER_START_MS)
    this.#awaited = true
    const payoff = this.#payoffs.get(kind) ?? new Payoff()
    this.#payoffs.set(kind, payoff)
    const beganMs = performance.now()
    work(payoff.shares)
    payoff.note(batch, performance.now() - beganMs)
  }

  /**
   * Runs a pass together with the helpers, and returns when all parts are done. Throws GrapevineError `helper_lost` if a claimed part is
   * not finished within HELPER_DEADLINE_MS.
   */
  share(pass: SharedPass): void {
    const { words, numbers } = this.#taker
    const parts = partsOf(pass[9])
    numbers.set(pass)
    Atomics.store(words, DONE, 0)
    Atomics.store(words, OPEN, parts)
    Atomics.notify(words, OPEN, parts - 1)
    this.#taker.takeAll()
    if (awaitWord(words, DONE, (done) => done === parts, HELPER_DEADLINE_MS)) return
    const message = `A thread of the engine has not answered for ${HELPER_DEADLINE_MS / 1000} s; run with ${flag('threads', 1)} and report this.`
    throw new GrapevineError('helper_lost', 'local', message)
  }
}

/** One thread's access to the control block. */
class PartTaker {
  readonly words: Int32Array
  readonly numbers: Uint32Array
  readonly #run: KernelExports['run']
  readonly #thread: number

  constructor({ run }: KernelExports, { buffer }: WebAssembly.Memory, control: number, thread: number) {
    this.words = new Int32Array(buffer, control, PASS)
    this.numbers = new Uint32Array(buffer, control + PASS * 4, PASS_WORDS)
    this.#run = run
    this.#thread = thread
  }

  /** Claims and computes parts until none is left. */
  takeAll(): void {
    const { words } = this
    for (let open = Atomics.load(words, OPEN); open > 0; open = Atomics.load(words, OPEN)) {
      if (Atomics.compareExchange(words, OPEN, open, open - 1) !== open) continue
      // Read the pass only after claiming a part, because only then is it guaranteed not to change.
      const pass = this.numbers as unknown as SharedPass
      const [steps, stepsStride, count, chunk, parameters, observations, gradient, partials, partialStride, batch] = pass
      const parts = partsOf(batch)
      const part = parts - open
      const into = gradient === 0 || part === 0 ? gradient : partials + (part - 1) * partialStride
      const [begin, end] = [firstRowOf(part, batch, chunk), firstRowOf(part + 1, batch, chunk)]
      this.#run(steps + this.#thread * stepsStride, 0, count, chunk, parameters, observations, into, begin, end)
      if (Atomics.add(words, DONE, 1) === parts - 1) Atomics.notify(words, DONE)
    }
  }
}

function serve({ memory, module, build, control, thread }: HelperData): never {
  const taker = new PartTaker(instantiate(module, memory, build), memory, control, thread)
  Atomics.add(taker.words, READY, 1)
  Atomics.notify(taker.words, READY)
  const isOpen = (open: number) => open > 0
  for (;;) {
    awaitWord(taker.words, OPEN, isOpen)
    taker.takeAll()
  }
}

if (!isMainThread && (workerData as Partial<HelperData> | null)?.helper === 'kernels') serve(workerData as HelperData)

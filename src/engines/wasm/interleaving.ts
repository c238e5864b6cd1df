/**
 * A kernel program is the list of steps, about one per layer, that makes up a forward or backward pass. This runs it one step per call, so
 * that the calling thread can do other short work during a long pass. The results are the same as those of a single call.
 */
import type { KernelExports } from './kernels/load.ts'
import { STEP_WORDS } from './steps.ts'

export class Interleaving {
  /** Null while passes run in one piece. */
  work: (() => void) | null = null
  readonly #kernels: KernelExports

  constructor(kernels: KernelExports) {
    this.#kernels = kernels
  }

  readonly run: KernelExports['run'] = (steps, once, count, chunk, parameters, observations, gradient, begin, end) => {
    const kernels = this.#kernels
    kernels.run(steps, once, this.work === null ? count : 0, chunk, parameters, observations, gradient, begin, end)
    if (this.work === null) return
    this.work()
    for (let row = begin; row < end; row += chunk) {
      for (let i = once; i < once + count; i++) {
        kernels.runStep(
          steps + i * STEP_WORDS * 4,
          parameters,
          observations,
          gradient,
          row,
          Math.min(chunk, end - row),
          Number(row > begin),
        )
        this.work?.()
      }
    }
  }
}

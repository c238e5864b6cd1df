/**
 * The builds of the kernels that this machine runs, the fastest first, as one thread of this process measured them
 * (engines/wasm/builds.ts).
 */
import type { KernelBuild } from './load.ts'

let ranking: readonly KernelBuild[] | null = null

/** What this thread measured or was told; null before it needed kernels. */
export function kernelRanking(): readonly KernelBuild[] | null {
  return ranking
}

/** Only the first report counts, because all threads run on the same machine. */
export function setKernelRanking(measured: readonly KernelBuild[]): readonly KernelBuild[] {
  ranking ??= measured
  return ranking
}

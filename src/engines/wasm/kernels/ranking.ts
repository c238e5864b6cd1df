/** This thread's ranking of the kernel builds that the machine can run, fastest first. engines/wasm/builds.ts measures it. */
import type { KernelBuild } from './load.ts'

let ranking: readonly KernelBuild[] | null = null

/** The ranking that this thread has measured or inherited, or null if it has none yet. */
export function kernelRanking(): readonly KernelBuild[] | null {
  return ranking
}

/**
 * Sets the ranking unless this thread already has one, and returns the ranking in effect. One measurement is enough, because all threads
 * run on the same machine.
 */
export function setKernelRanking(measured: readonly KernelBuild[]): readonly KernelBuild[] {
  ranking ??= measured
  return ranking
}

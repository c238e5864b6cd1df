/**
 * The numerical kernels come in several builds (compiled variants), which are ranked by speed. This file shares that ranking between
 * threads, so that it is measured only once per process. Measuring takes a quarter of a thread's start-up time. The thread that measured
 * passes the ranking to threads that it starts later, and the learner thread also sends it to the main thread.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import type { KernelBuild } from '../../../engines/wasm/kernels/load.ts'
import { kernelRanking, setKernelRanking } from '../../../engines/wasm/kernels/ranking.ts'

const NAME = 'grapevine kernels'

/** Adopts the parent thread's ranking, if there is one. Call this before creating the thread's first engine. */
export function inheritKernelRanking(): void {
  const measured = getEnvironmentData(NAME) as readonly KernelBuild[] | undefined
  if (measured !== undefined) setKernelRanking(measured)
}

/**
 * Passes a ranking to the threads that this thread starts from now on, and returns it. The default is this thread's own ranking, if it has
 * one.
 */
export function shareKernelRanking(measured: readonly KernelBuild[] | null = kernelRanking()): readonly KernelBuild[] | null {
  if (measured !== null) setEnvironmentData(NAME, [...measured])
  return measured
}

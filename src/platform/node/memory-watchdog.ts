/**
 * Checks every second how much memory the process and its Python workers use. The process's figure is its resident set, which includes
 * threads, socket buffers and WebAssembly. Calls `over` once, after two consecutive checks above the limit, so that a brief peak does not
 * stop the peer.
 */

import { totalmem } from 'node:os'
import { constrainedMemory, memoryUsage } from 'node:process'
import { memoryQuota } from './cgroups.ts'
import { DEFAULT_MEMORY_SHARE, MEMORY_CHECK_MS } from './limits.ts'
import { workersMemory } from './worker-memory.ts'

/** Returns a function that stops the watchdog. `measure` is for tests. */
export function watchMemory(limitBytes: number, over: (usedBytes: number) => void, measure = usedMemory): () => void {
  let isEnded = false
  const lookLater = (wasOver: boolean) => setTimeout(() => void look(wasOver), MEMORY_CHECK_MS).unref()
  const look = async (wasOver: boolean): Promise<void> => {
    const used = await measure(limitBytes)
    if (isEnded) return
    if (used > limitBytes && wasOver) over(used)
    else timer = lookLater(used > limitBytes)
  }
  let timer = lookLater(false)
  return () => {
    isEnded = true
    clearTimeout(timer)
  }
}

async function usedMemory(limitBytes: number): Promise<number> {
  const own = memoryUsage.rss()
  return own + (await workersMemory(limitBytes - own))
}

/** The default memory limit in bytes: most of the machine's memory, or of this process's cgroup limit if that is lower. */
export function defaultMemoryLimit(): number {
  return Math.floor(DEFAULT_MEMORY_SHARE * Math.min(totalmem(), constrainedMemory() || Infinity, memoryQuota()))
}

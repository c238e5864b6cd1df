/**
 * Looks every second how much memory the process (resident set: threads, buffers of sockets and WASM included) and its workers have, and calls
 * `over` once, when two looks in a row were over the limit: a peak that is gone in a second is no reason to leave.
 */

import { totalmem } from 'node:os'
import { constrainedMemory, memoryUsage } from 'node:process'
import { memoryQuota } from './cgroups.ts'
import { DEFAULT_MEMORY_SHARE, MEMORY_CHECK_MS } from './limits.ts'
import { workersMemory } from './worker-memory.ts'

/** The returned function ends it. `measure`: for tests. */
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

/** What a process may have that was not told: most of this machine, or of what the system lets this process have. */
export function defaultMemoryLimit(): number {
  return Math.floor(DEFAULT_MEMORY_SHARE * Math.min(totalmem(), constrainedMemory() || Infinity, memoryQuota()))
}

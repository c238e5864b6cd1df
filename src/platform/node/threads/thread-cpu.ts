/** CPU time of the calling thread. */
import { readFileSync } from 'node:fs'

/** Newer versions of Node have it, their types do not say so yet. */
const { threadCpuUsage } = process as { threadCpuUsage?: () => { readonly user: number; readonly system: number } }

/** User and system milliseconds that the calling thread has used; null where neither Node nor the kernel tells. */
export function threadCpuMs(): number | null {
  // Linux adds to a thread's time only at ticks of up to 4 ms, and when the process's time is asked for.
  process.cpuUsage()
  if (threadCpuUsage !== undefined) {
    const { user, system } = threadCpuUsage()
    return (user + system) / 1000
  }
  return scheduledMs(0)
}

/** Milliseconds in which the calling thread was ready to run and had no core; 0 where the kernel does not tell. */
export function threadQueuedMs(): number {
  return scheduledMs(1) ?? 0
}

/** Field 0 is the time on a core and field 1 that in its queue, in nanoseconds; `thread-self` is whoever reads. */
function scheduledMs(field: 0 | 1): number | null {
  try {
    return Number(readFileSync('/proc/thread-self/schedstat', 'latin1').split(' ')[field]) / 1e6
  } catch {
    return null
  }
}

/** CPU time of the calling thread. */
import { readText } from '../cgroups.ts'

/** Newer versions of Node have this function, but their type declarations lack it. */
const { threadCpuUsage } = process as { threadCpuUsage?: () => { readonly user: number; readonly system: number } }

/** The user and system CPU time of the calling thread in milliseconds, or null if neither Node nor the kernel reports it. */
export function threadCpuMs(): number | null {
  // Force an update: Linux updates a thread's time only at ticks of up to 4 ms, and when the process's time is requested.
  process.cpuUsage()
  if (threadCpuUsage !== undefined) {
    const { user, system } = threadCpuUsage()
    return (user + system) / 1000
  }
  return scheduledMs(0)
}

/** The milliseconds that the calling thread has spent runnable but waiting for a core, or 0 if the kernel does not report them. */
export function threadQueuedMs(): number {
  return scheduledMs(1) ?? 0
}

/**
 * Reads a field of the calling thread's schedstat, in milliseconds. Field 0 is the time on a core and field 1 the time in the run queue;
 * the file has nanoseconds.
 */
function scheduledMs(field: 0 | 1): number | null {
  const text = readText('/proc/thread-self/schedstat')
  return text === null ? null : Number(text.split(' ')[field]) / 1e6
}

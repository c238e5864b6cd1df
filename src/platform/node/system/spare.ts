/**
 * How many more files this process may open, and how many more threads it may start. Both are Infinity if the system reports no limit, as
 * on systems other than Linux.
 */
import { readdirSync, statSync } from 'node:fs'
import { readText, spareInCgroups } from '../cgroups.ts'

export function spareFiles(): number {
  return spareOf('open files', () => readdirSync('/proc/self/fd').length)
}

/**
 * The number of threads that may still be started, where a child process counts as a thread. `ulimit -u` covers all processes of the user,
 * and does not apply to root.
 */
export function spareThreads(): number {
  return Math.min(spareInCgroups(), process.getuid?.() ? spareOf('processes', threadsOfUser) : Number.POSITIVE_INFINITY)
}

function threadsOfUser(): number {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
  const own = pids.filter((pid) => statSync(`/proc/${pid}`, { throwIfNoEntry: false })?.uid === process.getuid!())
  return own.reduce((sum, pid) => sum + Number(/^Threads:\s+(\d+)/m.exec(readText(`/proc/${pid}/status`) ?? '')?.[1] ?? 0), 0)
}

function spareOf(resource: string, used: () => number): number {
  const limit = new RegExp(`^Max ${resource} +(\\d+)`, 'm').exec(readText('/proc/self/limits') ?? '')?.[1]
  try {
    return limit === undefined ? Number.POSITIVE_INFINITY : Number(limit) - used()
  } catch {
    return Number.POSITIVE_INFINITY
  }
}

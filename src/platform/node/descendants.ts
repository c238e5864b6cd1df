/** Lists this process's descendants, and their CPU time and memory, from Linux's /proc. On other systems the lists are empty. */

import { readdirSync } from 'node:fs'
import { readText } from './cgroups.ts'

/** The milliseconds in one clock tick, which is the unit of the times in /proc/PID/stat. */
const TICK_MS = 10

export function childrenOf(pid: string): string[] {
  return ofThreads(pid, 'children').join(' ').match(/\d+/g) ?? []
}

export function withDescendants(pids: readonly string[]): string[] {
  return pids.flatMap((pid) => [pid, ...withDescendants(childrenOf(pid))])
}

/** The CPU time of `pids` and of this process's children that have ended, and the time that `pids` have waited for a core. */
export function childTimes(pids: readonly string[]): readonly [cpuMs: number, queuedMs: number] {
  const threads = pids.flatMap((pid) => ofThreads(pid, 'schedstat'))
  const sum = (field: number) => threads.reduce((ms, line) => ms + Number(line.split(' ')[field] ?? 0) / 1e6, 0)
  const [, user = 0, system = 0] = /.*\)(?: \S+){13} (\d+) (\d+)/.exec(read('self/stat')) ?? []
  return [sum(0) + TICK_MS * (Number(user) + Number(system)), sum(1)]
}

/** The resident memory of `pids` in bytes. A page that several processes share is divided among them (proportional set size). */
export function residentBytes(pids: readonly string[]): number {
  return pids.reduce((bytes, pid) => bytes + 1_024 * Number(/^Pss:\s+(\d+)/m.exec(read(`${pid}/smaps_rollup`))?.[1] ?? 0), 0)
}

/** Reads /proc/PID/task/THREAD/`file` for each thread of the process. Returns an empty list if the process has ended. */
function ofThreads(pid: string, file: string): string[] {
  try {
    return readdirSync(`/proc/${pid}/task`).map((thread) => read(`${pid}/task/${thread}/${file}`))
  } catch {
    return []
  }
}

/** Reads a file below /proc. Returns an empty string if the file is missing, as it is when its process has ended. */
function read(path: string): string {
  return readText(`/proc/${path}`) ?? ''
}

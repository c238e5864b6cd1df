/** The processes below this one and what they use, from Linux's /proc. On other systems there seem to be none. */

import { readdirSync } from 'node:fs'
import { readText } from './cgroups.ts'

/** The unit of the times in /proc/PID/stat. */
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

/** Pages that several processes share count in proportion. */
export function residentBytes(pids: readonly string[]): number {
  return pids.reduce((bytes, pid) => bytes + 1_024 * Number(/^Pss:\s+(\d+)/m.exec(read(`${pid}/smaps_rollup`))?.[1] ?? 0), 0)
}

/** Like `read`, for the file of each thread. */
function ofThreads(pid: string, file: string): string[] {
  try {
    return readdirSync(`/proc/${pid}/task`).map((thread) => read(`${pid}/task/${thread}/${file}`))
  } catch {
    return []
  }
}

/** Empty if the process has ended. */
function read(path: string): string {
  return readText(`/proc/${path}`) ?? ''
}

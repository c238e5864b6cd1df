/** The memory of other processes. */
import { readFileSync } from 'node:fs'

/** The most that a running process has had resident, in MiB; NaN outside Linux. */
export function peakMegabytes(pid: number): number {
  if (process.platform !== 'linux') return Number.NaN
  return Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1_024
}

/** What these processes have resident now, in MiB, with shared pages counted once. Linux only. */
export function proportionalMegabytes(pids: readonly number[]): number {
  let kibibytes = 0
  for (const pid of pids) {
    try {
      kibibytes += Number(/^Pss:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1] ?? 0)
    } catch {
      // It has exited.
    }
  }
  return kibibytes / 1_024
}

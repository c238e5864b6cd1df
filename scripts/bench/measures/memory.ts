/** Peak memory of other processes. */
import { readFileSync } from 'node:fs'

/** The most that a running process has had resident, in MiB; NaN outside Linux. */
export function peakMegabytes(pid: number): number {
  if (process.platform !== 'linux') return Number.NaN
  return Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1_024
}

/** The memory of other processes. */
import { readFileSync } from 'node:fs'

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

/** How many more files this process may open. */
import { readdirSync, readFileSync } from 'node:fs'

/** Infinite where the system does not say. Node raises its soft limit to the hard one when it starts, which is high on other systems. */
export function spareFiles(): number {
  try {
    const limit = /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Number.POSITIVE_INFINITY
    return Number(limit) - readdirSync('/proc/self/fd').length
  } catch {
    return Number.POSITIVE_INFINITY
  }
}

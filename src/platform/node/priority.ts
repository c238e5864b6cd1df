import { constants, getPriority, setPriority } from 'node:os'

/**
 * Lowers the calling thread's CPU priority to `niceness` below the main thread's. This works only on Linux; elsewhere a priority applies to
 * the whole process.
 */
export function lowerPriority(niceness: number): void {
  if (process.platform === 'linux') setPriority(Math.min(getPriority(process.pid) + niceness, constants.priority.PRIORITY_LOW))
}

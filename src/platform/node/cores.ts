/** How many cores this process may use: those of its affinity mask, within the CPU quotas of its cgroups. */
import { availableParallelism } from 'node:os'
import { cpuQuota, type Read, readText } from './cgroups.ts'

/**
 * Returns the number of usable cores. A quota of 1.5 cores counts as 2, because the half core is worth a second worker. `allowed` and
 * `read` are for tests.
 */
export function availableCores(allowed = availableParallelism(), read: Read = readText): number {
  const quota = Math.ceil(cpuQuota(read))
  // libuv applies a quota too, but rounds it down or misreads it, so under a quota this function counts the cores in the affinity mask
  // itself.
  const mask = Number.isFinite(quota) ? /^Cpus_allowed:\s+([\da-f,]+)/m.exec(read('/proc/self/status') ?? '')?.[1] : undefined
  const bits = mask && BigInt(`0x${mask.replaceAll(',', '')}`).toString(2)
  if (!bits) return Math.min(quota, allowed)
  // The affinity mask may include CPUs that are offline or do not exist.
  const online = (read('/sys/devices/system/cpu/online') ?? `0-${bits.length}`).split(',').map((range) => range.split('-').map(Number))
  const isOnline = (cpu: number): boolean => online.some(([from = 0, to = from]) => cpu >= from && cpu <= to)
  return Math.min(quota, [...bits].reverse().filter((bit, cpu) => bit === '1' && isOnline(cpu)).length || allowed)
}

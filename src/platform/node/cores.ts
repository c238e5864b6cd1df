/** How many cores this process may use: those of its affinity mask, within the CPU quotas of its cgroups. */
import { availableParallelism } from 'node:os'
import { cpuQuota, type Read } from './cgroups.ts'

/** A quota of 1.5 cores counts as 2: the half core is worth a second worker. `allowed` and `read` are for tests. */
export function availableCores(allowed = availableParallelism(), read?: Read): number {
  return Math.min(allowed, Math.ceil(cpuQuota(read)))
}

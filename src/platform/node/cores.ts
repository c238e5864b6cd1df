/** How many cores this process may use: those of its affinity mask, within the CPU quotas of its cgroup (v1 or v2) and of every cgroup above it. */
import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { posix } from 'node:path'

/** The text of a file; null: there is none. */
type Read = (path: string) => string | null

const CGROUPS = '/sys/fs/cgroup'

/** A quota of 1.5 cores counts as 2: the half core is worth a second worker. `allowed` and `read` are for tests. */
export function availableCores(allowed = availableParallelism(), read: Read = readText): number {
  const quotas = (read('/proc/self/cgroup') ?? '').split('\n').flatMap((line) => quotasOf(line, read))
  return Math.min(allowed, ...quotas.map(Math.ceil))
}

/** In cores. `line`: "ID:CONTROLLERS:PATH", without controllers in v2. A container sees its own cgroup at the root of the mount, whatever PATH says. */
function quotasOf(line: string, read: Read): number[] {
  const [, controllers, path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? []
  if (controllers === undefined || path === undefined) return []
  const isV2 = controllers === ''
  if (!isV2 && !controllers.split(',').includes('cpu')) return []
  const names = path.split('/').filter((name) => name !== '')
  const folders = Array.from({ length: names.length + 1 }, (_, depth) => posix.join(CGROUPS, controllers, ...names.slice(0, depth)))
  return folders
    .map((folder) => (isV2 ? read(`${folder}/cpu.max`)?.split(' ') : ['quota', 'period'].map((of) => read(`${folder}/cpu.cfs_${of}_us`))))
    .map((words) => Number(words?.[0]) / Number(words?.[1]))
    .filter((cores) => cores > 0 && Number.isFinite(cores))
}

function readText(path: string): string | null {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return null
  }
}

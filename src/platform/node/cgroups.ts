/**
 * The limits of this process's cgroup (v1 or v2) and of its ancestors. Ancestors count because a scheduler limits the job, and runs the
 * job's tasks in child cgroups.
 */
import { readFileSync } from 'node:fs'
import { posix } from 'node:path'

/** Returns the text of a file, or null if it does not exist. */
export type Read = (path: string) => string | null

const CGROUPS = '/sys/fs/cgroup'

/** The CPU quota in cores, or Infinity if there is none. */
export function cpuQuota(read: Read): number {
  return lowest('cpu', read, (folder, isV2) => {
    const words = isV2 ? read(`${folder}/cpu.max`)?.split(' ') : ['quota', 'period'].map((of) => read(`${folder}/cpu.cfs_${of}_us`))
    return [Number(words?.[0]) / Number(words?.[1])]
  })
}

/**
 * The memory limit in bytes, or Infinity if there is none. `memory.high` counts as a limit, because a process above it is throttled almost
 * to a stop.
 */
export function memoryQuota(read: Read = readText): number {
  return lowest('memory', read, (folder, isV2) =>
    (isV2 ? ['max', 'high'] : ['limit_in_bytes']).map((name) => Number(read(`${folder}/memory.${name}`))),
  )
}

/** The threads and processes that `pids.max` still allows, but at least 1. Infinity if there is no such limit. */
export function spareInCgroups(read: Read = readText): number {
  return lowest('pids', read, (folder) => [
    Math.max(1, Number(read(`${folder}/pids.max`) ?? 'max') - Number(read(`${folder}/pids.current`))),
  ])
}

/** The lowest positive limit that `limitsIn` finds in this process's cgroup and its ancestors, or Infinity if it finds none. */
function lowest(controller: string, read: Read, limitsIn: (folder: string, isV2: boolean) => number[]): number {
  const limits = (read('/proc/self/cgroup') ?? '').split('\n').flatMap((line) => {
    // Each line is "ID:CONTROLLERS:PATH", and CONTROLLERS is empty in v2. A container sees its own cgroup at the root of the mount,
    // whatever PATH says.
    const [, controllers, path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? []
    if (controllers === undefined || path === undefined) return []
    const isV2 = controllers === ''
    if (!isV2 && !controllers.split(',').includes(controller)) return []
    const names = path.split('/').filter((name) => name !== '')
    const folders = Array.from({ length: names.length + 1 }, (_, depth) => posix.join(CGROUPS, controllers, ...names.slice(0, depth)))
    return folders.flatMap((folder) => limitsIn(folder, isV2))
  })
  return Math.min(...limits.filter((limit) => limit > 0))
}

export function readText(path: string): string | null {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return null
  }
}

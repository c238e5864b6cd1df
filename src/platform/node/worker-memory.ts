/**
 * The memory used by this process's Python workers and their descendants, read from Linux's /proc; 0 on other systems. Other children, such
 * as launched peers, have their own limits. Mapped files are left out, because the kernel reclaims them before it kills a process.
 */
import { readFile } from 'node:fs/promises'
import { childrenOf, withDescendants } from './descendants.ts'

const KIB = 1_024

/**
 * Returns the workers' memory in bytes, and never rejects. A result above `roomBytes` is exact. A smaller result may be too high: it counts
 * a page that forked processes share once for each of them, because that figure is much cheaper to read.
 */
export async function workersMemory(roomBytes: number): Promise<number> {
  if (process.platform !== 'linux') return 0
  const workers: string[] = []
  for (const child of childrenOf('self'))
    if ((await read(child, 'cmdline')).includes('/bridge.py\0')) workers.push(...withDescendants([child]))
  const atMost = await sum(workers, 'status', /^Rss(?:Anon|Shmem):\s+(\d+)/gm)
  if (atMost <= roomBytes) return atMost
  // Older kernels report only the total `Pss`, which includes mapped files.
  return (await sum(workers, 'smaps_rollup', /^Pss_(?:Anon|Shmem):\s+(\d+)/gm)) || sum(workers, 'smaps_rollup', /^Pss:\s+(\d+)/gm)
}

async function sum(pids: Iterable<string>, file: string, sizes: RegExp): Promise<number> {
  let bytes = 0
  for (const pid of pids) for (const [, kib] of (await read(pid, file)).matchAll(sizes)) bytes += KIB * Number(kib)
  return bytes
}

/** Reads a file of /proc/PID. Returns an empty string if the process has exited. */
function read(pid: string, file: string): Promise<string> {
  return readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '')
}

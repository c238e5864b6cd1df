/**
 * The memory of this process's Python workers and of what they started, from Linux's /proc; 0 elsewhere. Other children, such as launched peers, have
 * limits of their own. Mapped files are left out, because the system takes them back before it ends a process.
 */
import { readFileSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'

const KIB = 1_024

/** In bytes. Exact above `roomBytes`; below, pages that forks share may count for each of them, which is far cheaper to read. Never rejects. */
export async function workersMemory(roomBytes: number): Promise<number> {
  if (process.platform !== 'linux') return 0
  const workers = new Set<string>()
  for (const child of await childrenOf('self')) if ((await read(child, 'cmdline')).includes('/bridge.py\0')) workers.add(child)
  // The loop also visits what it adds.
  for (const worker of workers) for (const child of await childrenOf(worker)) workers.add(child)
  const atMost = await sum(workers, 'status', /^Rss(?:Anon|Shmem):\s+(\d+)/gm)
  if (atMost <= roomBytes) return atMost
  // Older kernels give only the total.
  return (await sum(workers, 'smaps_rollup', /^Pss_(?:Anon|Shmem):\s+(\d+)/gm)) || sum(workers, 'smaps_rollup', /^Pss:\s+(\d+)/gm)
}

async function sum(pids: Iterable<string>, file: string, sizes: RegExp): Promise<number> {
  let bytes = 0
  for (const pid of pids) for (const [, kib] of (await read(pid, file)).matchAll(sizes)) bytes += KIB * Number(kib)
  return bytes
}

async function childrenOf(pid: string): Promise<string[]> {
  const threads = await readdir(`/proc/${pid}/task`).catch(() => [])
  // These files never block, and there is one for each thread: through the thread pool each would cost four wake-ups.
  const lists = threads.map((thread) => {
    try {
      return readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8')
    } catch {
      // The thread has ended meanwhile.
      return ''
    }
  })
  return lists.join(' ').match(/\d+/g) ?? []
}

/** Empty for a process that has ended meanwhile. */
function read(pid: string, file: string): Promise<string> {
  return readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '')
}

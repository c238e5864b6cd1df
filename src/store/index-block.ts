/**
 * Stores the first number that a peer's `{index}` last had, in the data folder's file `index`, so that the peer gets the same ports and
 * folders when it resumes. `key` identifies the run and the options that the number is for. The number is only a hint, so a malformed file
 * is ignored.
 */
import type { Storage } from '../ports/storage.ts'

const FILE = 'index'

export async function loadFirstIndex(storage: Storage, key: string): Promise<number> {
  const [stored, first = ''] = new TextDecoder()
    .decode((await storage.read(FILE)) ?? undefined)
    .trim()
    .split(' ')
  return stored === key && /^\d+$/.test(first) ? Number(first) : 0
}

/** Nothing is written if the number has not changed. */
export async function saveFirstIndex(storage: Storage, key: string, first: number): Promise<void> {
  if (first !== (await loadFirstIndex(storage, key))) await storage.write(FILE, new TextEncoder().encode(`${key} ${first}\n`))
}

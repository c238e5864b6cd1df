/** The finding about an environment whose sample follows Python's hash seed. */
import { hashOrderText } from './texts.ts'
import type { Recorded } from './trials.ts'

export function warnOfHashSeed(
  id: string,
  { byHashSeed, changesTask, play }: Recorded,
  warn: (code: string, message: string) => void,
): void {
  if (byHashSeed === null) return
  if (changesTask) warn('hash_order', hashOrderText(id, byHashSeed, play))
  else warn('hash_seed', hashOrderText(id, byHashSeed, play))
}

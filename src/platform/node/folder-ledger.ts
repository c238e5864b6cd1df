/** Reads the ledger of a data folder's run, whether or not a daemon runs there. */
import type { HeldLedger } from '../../ports/ledger.ts'
import type { Storage } from '../../ports/storage.ts'
import { loadLedger } from '../../store/ledger.ts'
import { readLedger } from '../../wire/ledger/encoding.ts'
import { mergedHeld } from '../../wire/ledger/merge.ts'
import { askDaemon } from './control.ts'
import { folderStorage } from './storage.ts'

/** What the folder holds, merged with the ledger of its daemon if that one trains `run`. `run` is the run's id, or its first digits. */
export async function ledgerOfFolder(folder: string, run: string, storage: Storage = folderStorage(folder)): Promise<HeldLedger> {
  const answer = await askDaemon(folder, 'ledger', { run }).catch(() => null)
  const live = typeof answer === 'string' ? readLedger(answer) : null
  return mergedHeld([await loadLedger(storage, run), ...(live === null ? [] : [live])])
}

/** Saves a peer's ledger in its data folder. A failed save is not reported, because the checkpoint that fails with it is. */
import type { Storage } from '../../ports/storage.ts'
import { saveLedger } from '../../store/ledger.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { RunLedger } from './ledger.ts'

export class LedgerSaver {
  readonly #ledger: RunLedger
  readonly #storage: Storage
  readonly #run: string

  constructor(ledger: RunLedger, storage: Storage, run: string) {
    this.#ledger = ledger
    this.#storage = storage
    this.#run = run
  }

  /** Never rejects. */
  async save(): Promise<void> {
    await saveLedger(this.#storage, this.#run, this.#ledger.held().ledger).catch(() => undefined)
  }
}

/** Whether a write to the storage failed because the disk is full or the user's quota is exhausted. */
export function isDiskFull(error: unknown): boolean {
  return error instanceof GrapevineError && /\b(ENOSPC|EDQUOT)\b/.test(String(error.data.reason))
}

/** Saves a peer's ledger in its data folder. A failed save is not reported, because the checkpoint that fails with it is. */
import type { Storage } from '../../ports/storage.ts'
import { ledgerName, saveLedger } from '../../store/ledger.ts'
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
    await this.#write().catch(() => undefined)
  }

  /** On a full disk, the older copy makes room, so that the folder still says why its last checkpoint is old. Never rejects. */
  async saveLast(): Promise<void> {
    try {
      await this.#write()
    } catch (error) {
      if (isDiskFull(error))
        await this.#storage.remove(ledgerName(this.#run)).then(
          () => this.save(),
          () => undefined,
        )
    }
  }

  #write(): Promise<void> {
    return saveLedger(this.#storage, this.#run, this.#ledger.held().ledger)
  }
}

/** Whether a write to the storage failed because the disk is full or the user's quota is exhausted. */
export function isDiskFull(error: unknown): boolean {
  return error instanceof GrapevineError && /\b(ENOSPC|EDQUOT)\b/.test(String(error.data.reason))
}

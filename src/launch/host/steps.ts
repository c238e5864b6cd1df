/**
 * The counts of environment steps that the launcher (the process started with `--hosts`) gives a peer before starting it, so that both
 * count the same steps towards a limit such as `--until steps=N`.
 */

import { join } from 'node:path'
import { readTensorMetadata } from '../../platform/node/bounded-file.ts'
import { rescueOf } from '../../platform/node/rescue.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { type CheckpointFacts, checkpointHeader } from '../../store/checkpoint-file.ts'
import { listCheckpoints } from '../../store/checkpoints.ts'
import { openLedger, saveLedger } from '../../store/ledger.ts'
import { readLedger } from '../../wire/ledger/encoding.ts'
import { merged } from '../../wire/ledger/merge.ts'

export interface RunSteps {
  /** The launcher's ledger, as `ledgerText` writes it. */
  readonly ledger: string
  /** The number of steps that each peer should make beyond its own checkpoint. If null, the limit in its settings applies unchanged. */
  readonly more: number | null
}

/** The header of the newest readable checkpoint in `folder`, or null if there is none. */
export async function savedFacts(dataDir: string): Promise<CheckpointFacts | null> {
  const folder = (await rescueOf(dataDir)) ?? dataDir
  for (const { name } of await listCheckpoints(folderStorage(folder))) {
    const header = await readTensorMetadata(join(folder, name))
      .then(checkpointHeader)
      .catch(() => null)
    if (header !== null) return header.facts
  }
  return null
}

/** The settings of the peer in `folder`, with its step limit set to `more` steps beyond its own checkpoint. Unchanged if `more` is null. */
export async function withOwnLimit(folder: string, flags: { readonly until?: unknown }, { more }: RunSteps): Promise<object> {
  if (more === null || typeof flags.until !== 'string') return flags
  const { steps = 0 } = (await savedFacts(folder)) ?? {}
  return { ...flags, until: flags.until.replace(/steps=\d+/, `steps=${steps + more}`) }
}

/** Merges the launcher's ledger into that of `folder`. Otherwise a new peer would begin without the steps of departed peers. */
export async function keepLedger(folder: string, run: string, { ledger }: RunSteps): Promise<void> {
  const storage = folderStorage(folder)
  const [own, given] = [await openLedger(storage, run), readLedger(ledger)]
  if (given !== null) await saveLedger(storage, run, merged(own.ledger, given.ledger))
}

/**
 * Stores a run's ledger in `ledgers/RUN.json`. The copies that commands have fetched from hosts lie beside the hosts' other files
 * (hosts.ts). A reader makes do without a file that it cannot use. A writer opens the ledger first, so that such a file is not lost.
 */

import type { HeldLedger, Ledger } from '../ports/ledger.ts'
import type { Storage } from '../ports/storage.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { sha256Hex } from '../util/sha256.ts'
import { ledgerText, readLedger } from '../wire/ledger/encoding.ts'
import { ledgerOf, merged } from '../wire/ledger/merge.ts'
import { fetchedLedgers, launchedPeers } from './hosts.ts'
import { digitsOf } from './numbered-files.ts'
import { upgradedLedger } from './upgrade-folder.ts'

/** `run` is the run's id, or its first digits as used in file names. */
export function ledgerName(run: string): string {
  return `ledgers/${digitsOf(run)}.json`
}

/** Everything that the folder knows about the run. A stored ledger hears nobody. */
export async function loadLedger(storage: Storage, run: string): Promise<HeldLedger> {
  return withOthers(storage, run, readLedger(await storage.read(ledgerName(run)).catch(() => null)))
}

async function withOthers(storage: Storage, run: string, own: HeldLedger | null): Promise<HeldLedger> {
  const fetched = await fetchedLedgers(storage, run)
  // A host also answers for a peer that was killed before it saved its ledger.
  const launched = (await launchedPeers(storage, run)).map(({ id, name, steps }) => [id, { steps, name: { incarnation: 0, text: name } }])
  const ledgers = [own?.ledger ?? (await upgradedLedger(storage, run)), ...fetched.map(({ ledger }) => ledger)]
  return { ledger: ledgers.reduce(merged, ledgerOf('trusted', Object.fromEntries(launched))), heard: [] }
}

/**
 * Loads the ledger for a caller that will save it. A damaged file is kept under another name, and the peers report their entries again.
 * Fails with `storage` if the file cannot be read, or a damaged one cannot be kept.
 */
export async function openLedger(
  storage: Storage,
  run: string,
  warn: (code: string, message: string) => void = () => undefined,
): Promise<HeldLedger> {
  const name = ledgerName(run)
  const bytes = await storage.read(name).catch((error: unknown) => {
    const advice = "It holds the run's totals and its budget. Make it readable, or move it away to continue without them."
    throw new GrapevineError('storage', 'local', `${messageOf(error)} ${advice}`, { name })
  })
  if (bytes !== null && readLedger(bytes) === null) {
    const kept = `${name}.damaged-${sha256Hex(bytes).slice(0, 8)}`
    await storage.write(kept, bytes)
    warn('bad_ledger', `${name} in the data folder is damaged, and is kept as ${kept}. The run's totals may lack peers that have left.`)
  }
  return withOthers(storage, run, readLedger(bytes))
}

export function saveLedger(storage: Storage, run: string, ledger: Ledger): Promise<void> {
  return storage.write(ledgerName(run), new TextEncoder().encode(ledgerText({ ledger, heard: [] })))
}

/** The steps of all trusted peers but `self`. */
export function othersSteps({ trusted }: Ledger, self: string): number {
  return Object.entries(trusted.byPeer).reduce((sum, [id, { steps }]) => (id === self ? sum : sum + steps), trusted.summed.steps)
}

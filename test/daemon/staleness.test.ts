/** When a data folder's policy is called far older than its run. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { updatedRun } from '../../src/daemon/results/run-policy.ts'
import { staleWarning } from '../../src/daemon/results/staleness.ts'
import { folderStorage } from '../../src/platform/node/storage.ts'
import type { Entry } from '../../src/ports/ledger.ts'
import { checkpointFile } from '../../src/store/checkpoint-file.ts'
import { CheckpointWriter } from '../../src/store/checkpoints.ts'
import { sealTensors } from '../../src/store/formats/sealed-tensors.ts'
import { saveLedger } from '../../src/store/ledger.ts'
import { ledgerOf, merged } from '../../src/wire/ledger/merge.ts'
import { runId } from '../../src/wire/manifest.ts'
import { scratchFolder } from '../support/scratch.ts'
import { trained } from '../support/trained.ts'

const FULL = { warnings: [{ code: 'disk_full', steps: 400 }] }

function warning(saved: Record<string, number>, entries: Record<string, Partial<Entry>>, { heard = [] as string[], guests = {} } = {}) {
  const newest = Object.entries(saved).map(([peer, steps]) => ({ peer, steps }))
  return staleWarning(newest, { ledger: merged(ledgerOf('trusted', entries), ledgerOf('guests', guests)), heard }, [])
}

test('a stale policy is named with both steps and the cause', () => {
  assert.match(warning({ a: 336 }, { a: trained('a', 8_000, 80, FULL) })!, /step 336 of peer a, which .* step 8,000: .*its disk is full/)
  const running = trained('a', 8_000, 80, { ...FULL, state: 'running' })
  assert.match(warning({ a: 7_000 }, { a: running }, { heard: ['a'] })!, /7,000 .* 8,000: .*its disk is full/)
  assert.match(warning({ a: 0 }, { a: trained('a', 8_000, 50, { state: 'running' }) })!, /step 0 .* 8,000: it ended or froze/)
  assert.match(warning({ a: 336 }, { a: trained('a', 8_000, 80, { savedSteps: 8_000 }) })!, /not in this data folder/)
  assert.match(warning({ a: 336 }, { a: { steps: 8_000 } })!, /336 .* 8,000/)
  const leftEarly = { a: trained('a', 1_000, 10), b: trained('b', 8_000, 80, FULL) }
  assert.match(warning({ a: 1_000, b: 336 }, leftEarly)!, /step 1,000 of peer a, and peer b .* step 8,000: .*its disk is full/)
})

test('a run with one current checkpoint gets no warning', () => {
  const full = trained('b', 8_000, 80, FULL)
  assert.equal(warning({ a: 8_000, b: 336 }, { a: trained('a', 8_000, 80), b: full }), null)
  assert.equal(warning({ b: 7_900 }, { b: full }), null, 'the disk has just filled')
  assert.equal(warning({ a: 10 }, { a: trained('a', 90, 1, { state: 'running' }) }, { heard: ['a'] }), null, 'it has just saved')
  assert.equal(warning({ a: 0 }, { a: trained('a', 500, 5, { runSeconds: 80, state: 'running' }), b: full }), null, 'a late joiner')
  assert.equal(warning({ a: 100 }, { a: trained('a', 100, 80), b: trained('b', 8_000, 80) }), null, 'a slow peer')
  assert.equal(warning({ a: 100 }, { a: trained('a', 100, 8) }, { guests: { b: full } }), null, "a guest's claim")
  const afterCrash = { peer: 'a', steps: 1_000, learned: { steps: 1_000, lostSteps: 7_000, together: {} } }
  assert.equal(staleWarning([afterCrash], { ledger: ledgerOf('trusted', { a: trained('a', 8_000, 80) }), heard: [] }, []), null)
})

test('loading a folder warns of an old last checkpoint, and not of an early best one', async () => {
  const [path, manifestBytes] = [scratchFolder(), Uint8Array.of(1)]
  const [run, storage] = [runId(manifestBytes), folderStorage(path)]
  const writer = new CheckpointWriter(storage, run)
  const notesAfter = async (steps: number, returnMean: number, entry: Entry) => {
    const counts = { incarnation: 0, savedAtUnixSeconds: 0, version: steps, steps, updates: steps, episodes: 1_000 }
    const facts = { run, peer: 'a', ...counts, returnMean, evaluation: null }
    await writer.write(sealTensors(checkpointFile({ facts, manifestBytes, state: { parameters: new Float32Array(1) } })), facts)
    await saveLedger(storage, run, ledgerOf('trusted', { a: entry }))
    const notes: string[] = []
    await updatedRun({ path, fetchHosts: undefined, warn: (note) => notes.push(note) })
    return notes
  }
  assert.match((await notesAfter(336, 10, trained('a', 8_000, 80, FULL))).join(), /336 .* 8,000/)
  assert.deepEqual(await notesAfter(8_000, 1, trained('a', 8_000, 80)), [])
})

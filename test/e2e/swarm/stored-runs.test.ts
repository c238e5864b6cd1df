/** A run that a release stored keeps its manifest and its id, and a new peer joins it and trains with the peer that resumed it. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { folderStorage } from '../../../src/platform/node/storage.ts'
import { loadCheckpoint } from '../../../src/store/checkpoints.ts'
import { unpacked } from '../../release/released.ts'
import { TestDaemon } from '../../support/daemon.ts'

const DEADLINE_MS = 60_000
const SMALL = ['--no-http', '--cores', '1', '--eval-every', '0']

const newest = (folder: string) => loadCheckpoint(folderStorage(folder), folder)

for (const [release, name, rule] of [
  ['3afa0c7', 'a2c', 'snapshots'],
  // Only a mark in this run's nonce says that its peers gossip changes.
  ['4ce20d5a', 'preset', 'changes'],
] as const)
  test(`two peers train together on the run ${name} of ${release}`, async (context) => {
    const dataDir = join(unpacked(release), name)
    const stored = await newest(dataDir)
    const resumed = TestDaemon.spawn(context, ['start', '--resume', ...SMALL], { dataDir, stepsPerSecond: 1_000 })
    const { addresses } = await resumed.event('listening', DEADLINE_MS)
    const joiner = TestDaemon.spawn(context, ['join', addresses[0]!, ...SMALL], { stepsPerSecond: 1_000 })
    const both = [resumed, joiner]
    for (const daemon of both) {
      const status = await daemon.status(DEADLINE_MS, ({ peers }) => peers.some(({ mixes }) => mixes > 2))
      assert.deepEqual([status.run, status.rule, daemon.all('refused')], [stored.facts.run, rule, []])
    }
    assert.deepEqual(await Promise.all(both.map((daemon) => daemon.terminate())), [0, 0])
    for (const daemon of both) {
      const { manifestBytes, facts } = await newest(daemon.dataDir)
      assert.deepEqual(manifestBytes, stored.manifestBytes)
      assert.ok(facts.version > stored.facts.version, `version ${facts.version}`)
    }
  })

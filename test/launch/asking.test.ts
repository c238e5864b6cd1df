/** What is asked of hosts, over links that a test plays: fetched results, logs, and curves on one time axis. */

import assert from 'node:assert/strict'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { run } from '../../src/cli/main.ts'
import { addCurves } from '../../src/daemon/host-records.ts'
import { PeerLog } from '../../src/launch/asking/logs.ts'
import { fetchResults } from '../../src/launch/asking/results.ts'
import { localLink } from '../../src/launch/local-link.ts'
import type { Link } from '../../src/launch/ssh.ts'
import { apartWarning } from '../../src/launch/waiting.ts'
import { RunRecord } from '../../src/observe/reports/run-record.ts'
import { folderStorage } from '../../src/platform/node/storage.ts'
import { checkpointFile, decodeCheckpoint } from '../../src/store/checkpoint-file.ts'
import { CheckpointWriter } from '../../src/store/checkpoints.ts'
import { sealTensors } from '../../src/store/formats/sealed-tensors.ts'
import { fetchedName } from '../../src/store/hosts.ts'
import { runId } from '../../src/wire/manifest.ts'
import { fakeIo } from '../cli/fake.ts'
import { scratchFolder } from '../support/scratch.ts'

const link = localLink(scratchFolder(), { ended: () => undefined, carry: () => undefined })

test('a fetch leaves the replay buffer behind, and replaces nothing if it is cut or damaged at any point', async () => {
  const [folder, storage, manifestBytes] = [scratchFolder(), folderStorage(scratchFolder()), Uint8Array.of(1)]
  const id = runId(manifestBytes)
  const save = (version: number) => {
    const counts = { incarnation: 0, savedAtUnixSeconds: 0, version, steps: 1, updates: 1, episodes: 1_000 }
    const facts = { run: id, peer: 'p', ...counts, returnMean: version, evaluation: null }
    // Two chunks.
    const state = { parameters: new Float32Array(100_000), 'algorithm/replay/rewards': new Float32Array(9) }
    return new CheckpointWriter(folderStorage(folder), id).write(sealTensors(checkpointFile({ facts, manifestBytes, state })), facts)
  }
  const fetchOver = (over: Link) => fetchResults(over, storage, id, { id: 'p', folder })
  const kept = async (kind: 'policy' | 'newest') => decodeCheckpoint((await storage.read(fetchedName(id, 'p', kind)))!)
  const versions = async () => [(await kept('policy')).facts.version, (await kept('newest')).facts.version]
  await save(1)
  await fetchOver(link)
  assert.deepEqual(Object.keys((await kept('newest')).state), ['parameters'])
  await save(2)
  for (const fault of [() => Promise.reject(new Error('lost')), async () => '////', async () => '']) {
    for (const at of [1, 2, 3, 4]) {
      let chunks = 0
      const call = ((name, ...args) => (name === 'chunk' && ++chunks === at ? fault() : link.call(name, ...args))) as Link['call']
      await assert.rejects(fetchOver({ ...link, call }))
      assert.deepEqual(await versions(), [1, 1])
    }
  }
  await fetchOver(link)
  assert.deepEqual(await versions(), [2, 2])
})

test('a log is read in whole lines, without control sequences, wherever its writes end', async () => {
  const folder = scratchFolder()
  const lines: string[] = []
  const log = new PeerLog(folder, 0, (line) => lines.push(line))
  for (const byte of Buffer.from('\u001b[1;31mGröße\u001b[0m\t[1m]\r\n\u001b]52;c;x\u0007\u009b2J\rend')) {
    appendFileSync(join(folder, 'peer.log'), Uint8Array.of(byte))
    await log.read(link, false)
  }
  await log.read(link, true)
  assert.deepEqual(lines, ['Größe\t[1m]', ' ]52;c;x 2J end'])
})

test("a host's curve extends the launcher's last life, whatever its clock says", () => {
  const life = (seconds: number, unixSeconds: number) => ({ kind: 'life', seconds, unixSeconds, incarnation: 0, steps: 0 })
  const point = (seconds: number) => ({ kind: 'return', seconds, steps: 10 * seconds, returnMean: 1 })
  const recordOf = (...lines: object[]) => RunRecord.parse(lines.map((line) => JSON.stringify(line)).join('\n'))
  const own = recordOf(life(0, 1_000), life(60, 9_000))
  const host = recordOf(life(0, 1_305), point(20), life(50, 9_310), point(70), point(30_050))
  addCurves({ record: own, clockAheadSeconds: 0 }, [{ id: 'p', name: 'a', record: host, clockAheadSeconds: 300 }])
  assert.deepEqual(
    own.peers.all[0]!.points.map(([seconds]) => seconds),
    [25, 90, 30_070],
  )
  assert.equal(own.seconds, 30_070)
})

test('a launcher that detaches names the hosts that could not dial another', async () => {
  const host = (name: string, ...met: boolean[]) => ({ host: { name, peers: 2 }, introductions: met.map(async (one) => one) })
  assert.equal(await apartWarning([host('a'), host('b', true)]), null)
  assert.match((await apartWarning([host('a', true), host('b', false, true)]))!, /^The peers on b could not dial/)
})

test('--detach and logs say what they need', async () => {
  const refusal = async (...words: string[]) => {
    const io = fakeIo()
    assert.equal(await run([...words, '--data-dir', scratchFolder()], io), 2)
    return io.written.err
  }
  assert.match(await refusal('start', '--detach'), /add --hosts localhost/)
  assert.match(await refusal('start', '--detach', '--hosts', 'localhost', '--strategy', 'server'), /makes the launcher the server/)
  assert.match(await refusal('logs'), /holds no run that was started with --hosts/)
})

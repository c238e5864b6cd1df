/** What a peer leaves behind when it is stopped in the middle of its work. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { folderStorage } from '../../src/platform/node/storage.ts'
import { loadCheckpoint } from '../../src/store/checkpoints.ts'
import { TestDaemon } from '../support/daemon.ts'
import { scratchFolder } from '../support/scratch.ts'

const DEADLINE_MS = 60_000
const SLOW = `export default class {
  observationSpace = { kind: 'box', shape: [1], low: -1, high: 1 }
  actionSpace = { kind: 'box', shape: [1], low: -1, high: 1 }
  reset() { return { observation: [0] } }
  step([action]) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30)
    return { observation: [0], reward: action, terminated: true, truncated: false }
  }
}`

for (const algo of ['ppo', 'sac'])
  test(`${algo}: the last line, the summary and the checkpoint have one count of steps, and a replay buffer is kept`, async (context) => {
    const env = join(scratchFolder(), 'slow.mjs')
    writeFileSync(env, SLOW)
    const sizes = ['--set', 'environments=1', '--set', 'rolloutLength=32']
    const peer = TestDaemon.spawn(context, ['start', '--env', env, '--algo', algo, '--no-http', '--eval-every', '0', ...sizes])
    await peer.event('listening', DEADLINE_MS)
    while (!peer.events.some((event) => event.event === 'stats' && event.steps > 64)) await sleep(50)
    await peer.terminate()
    const { facts, state } = await loadCheckpoint(folderStorage(peer.dataDir), peer.dataDir)
    const reported = peer.events.flatMap((event) => (event.event === 'summary' || event.event === 'stopped' ? event.steps : []))
    assert.deepEqual(reported, [facts.steps, facts.steps])
    assert.equal('algorithm/replay/counters' in state, algo === 'sac')
  })

test('a signal gives the last policy a verdict, and the baselines are saved', async (context) => {
  const peer = TestDaemon.spawn(context, ['start', '--no-http', '--cores', '1'], { stepsPerSecond: 2_000 })
  await peer.event('listening', DEADLINE_MS)
  while (!peer.events.some((event) => event.event === 'stats' && event.steps > 6_000)) await sleep(50)
  await peer.terminate()
  const summary = await peer.event('summary', DEADLINE_MS)
  const { facts } = await loadCheckpoint(folderStorage(peer.dataDir), peer.dataDir)
  assert.deepEqual([summary.source, summary.version, typeof summary.randomMean], ['evaluation', facts.version, 'number'])
  assert.equal((await folderStorage(peer.dataDir).list('baselines')).length, 1)
})

test('a process that exits while its learner is paused, as at a second Ctrl-C, closes the environments without waiting', () => {
  const cwd = scratchFolder()
  writeFileSync(
    join(cwd, 'closing.mjs'),
    SLOW.replace('reset()', "close() { process.getBuiltinModule('fs').writeFileSync('closed', '') }\n  reset()"),
  )
  const program = `import { rmSync } from 'node:fs'
import { createPeer } from ${JSON.stringify(import.meta.resolve('../../src/index.ts'))}
import { askDaemon } from ${JSON.stringify(import.meta.resolve('../../src/platform/node/control.ts'))}
await (await createPeer({ env: './closing.mjs', dataDir: 'run', cores: 1, evalEvery: 0, set: { environments: 1, rolloutLength: 4, batchSize: 4 } })).start()
await askDaemon('run', 'pause')
rmSync('closed', { force: true })
process.exit()`
  writeFileSync(join(cwd, 'main.mjs'), program)
  const { status, stderr } = spawnSync(process.execPath, ['main.mjs'], { cwd, encoding: 'utf8', timeout: DEADLINE_MS })
  assert.deepEqual([status, existsSync(join(cwd, 'closed'))], [0, true], stderr)
})

test('a folder whose first checkpoint was cut short joins again', async (context) => {
  const creator = TestDaemon.spawn(context, ['start', '--no-http'], { stepsPerSecond: 100 })
  const { addresses, run } = await creator.event('listening', DEADLINE_MS)
  const dataDir = scratchFolder()
  mkdirSync(join(dataDir, 'checkpoints'))
  writeFileSync(join(dataDir, `checkpoints/00000001-${run.slice(0, 16)}.safetensors`), '')
  const joiner = TestDaemon.spawn(context, ['join', addresses[0]!, '--no-http'], { dataDir, stepsPerSecond: 100 })
  await joiner.event('checkpoint', DEADLINE_MS)
  assert.equal((await loadCheckpoint(folderStorage(dataDir), dataDir)).facts.run, run)
})

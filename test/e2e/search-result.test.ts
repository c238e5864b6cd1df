/** The result of a search with real peers: from `export` while they run and after, at the end of `start`, and in the library. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from 'yaml'
import { createPeer } from '../../src/index.ts'
import { loadSavedPolicy } from '../../src/saved/saved-policy.ts'
import { said } from '../cli/fake.ts'
import { TestDaemon } from '../support/daemon.ts'
import { scratchFolder } from '../support/scratch.ts'

const DEADLINE_MS = 90_000

async function json(...args: string[]) {
  const { code, out, err } = await said([...args, '--json'])
  assert.equal(code, 0, err)
  return JSON.parse(out)
}

test("export takes the best of all peers' members, and its settings start a run without search", async (context) => {
  const out = join(scratchFolder(), 'policy.safetensors')
  // It never learns, so the winner is one of the other's.
  const task = ['--search', 'learningRate=1e-3..1e-2', '--set', 'horizonSteps=40000', '--set', 'layers=32', '--set', 'env.length=0.6']
  const idle = TestDaemon.spawn(context, ['start', ...task, '--wait-for-peers', '9', '--peer-name', 'idle'])
  const { addresses } = await idle.event('listening', DEADLINE_MS)
  const busy = TestDaemon.spawn(context, ['join', addresses[0]!, '--peer-name', 'busy'], { stepsPerSecond: 20_000 })
  await busy.status(DEADLINE_MS, ({ steps, returnMean }) => steps > 10_000 && (returnMean ?? 0) > 80)
  assert.equal((await said(['pause', '--data-dir', busy.dataDir])).code, 0)
  await idle.status(DEADLINE_MS, ({ peers }) => peers[0]?.name === 'busy')

  const running = await json('export', idle.dataDir, '--out', out)
  const [winner] = running.peers
  const count = (name: string) => running.peers.filter((row: { name: string }) => row.name === name).length
  assert.deepEqual([winner.name, winner.source, count('idle') >= 2, count('busy') >= 2], ['busy', 'fetched', true, true])
  assert.deepEqual([running.values, running.settings], [winner.values, out.replace('safetensors', 'settings.yaml')])
  assert.equal(winner.mean, Math.max(...running.peers.map(({ mean }: { mean: number }) => mean)))
  assert.deepEqual([running.evaluation.mean, (await loadSavedPolicy(out)).facts.returnMean], [winner.mean, winner.mean])

  const { manifest } = await json('start', '--config', running.settings, '--dry-run')
  const { manifest: searched } = await json('start', ...task, '--dry-run')
  assert.deepEqual([manifest.search, manifest.algorithm.hyperparameters.learningRate], [undefined, winner.values.learningRate])
  assert.deepEqual(
    [manifest.network, manifest.environment, manifest.algorithm.horizonSteps],
    [searched.network, searched.environment, 40_000],
  )

  await Promise.all([busy.terminate(), idle.terminate()])
  assert.equal(existsSync(join(idle.dataDir, 'search')), false)
  writeFileSync(running.settings, '# mine\n')
  const { out: text } = await said(['export', idle.dataDir, '--out', out])
  assert.match(
    text,
    /^PEER +CANDIDATE +STEPS .*\nbusy .* ago.*\nwrote \S+policy\.settings-2\.yaml: learningRate=.* start --config \S+-2\.yaml'?\n$/s,
  )
  assert.equal(readFileSync(running.settings, 'utf8'), '# mine\n')
})

test('start writes the result into the data folder before its last event, and never over an earlier one', async (context) => {
  const dataDir = scratchFolder()
  const paths = []
  for (const flags of [
    ['--env', './scripts/examples/my-env.ts', '--search'],
    ['--resume', '--env', './scripts/examples/my-env.ts'],
  ]) {
    const daemon = TestDaemon.spawn(context, ['start', ...flags, '--until', 'steps=5000'], { dataDir, stepsPerSecond: null })
    assert.equal((await daemon.ended).code, 0)
    const [result, last] = daemon.events.slice(-2) as unknown as { event: string; policy: string; settings: string; peers: unknown[] }[]
    assert.deepEqual([result!.event, result!.peers.length, last!.event], ['search_result', 4, 'stopped'])
    assert.equal(parse(readFileSync(result!.settings, 'utf8')).env, join(process.cwd(), 'scripts/examples/my-env.ts'))
    paths.push(result!.policy)
  }
  assert.notEqual(paths[0], paths[1])
  assert.ok(paths.every((path) => existsSync(path)))
})

test('a program searches, and exports the winner with its settings', async (context) => {
  const [dataDir, out] = [scratchFolder(), join(scratchFolder(), 'best.safetensors')]
  const peer = createPeer({ dataDir, http: false, search: { learning_rate: [1e-4, 1e-2] }, until: 'steps=8000' })
  context.after(() => peer.stop())
  await peer.start()
  await peer.finished
  await peer.export(out)
  const ofCommand = await json('export', dataDir, '--out', join(dataDir, 'other.safetensors'))
  assert.deepEqual((await loadSavedPolicy(out)).parameters, (await loadSavedPolicy(ofCommand.out)).parameters)
  assert.equal(parse(readFileSync(out.replace('safetensors', 'settings.yaml'), 'utf8')).set.learningRate, ofCommand.values.learningRate)
})

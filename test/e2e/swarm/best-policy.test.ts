/** `--of swarm` with real daemons of a private swarm: while they run, after this folder's peer was killed, and after all have stopped. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { runPolicy } from '../../../src/daemon/results/run-policy.ts'
import { loadSavedPolicy } from '../../../src/saved/saved-policy.ts'
import { said } from '../../cli/fake.ts'
import { TestDaemon } from '../../support/daemon.ts'
import { scratchFolder } from '../../support/scratch.ts'

const DEADLINE_MS = 90_000

test('the best policy of the swarm is found with and without a running peer', async (context) => {
  const folder = scratchFolder()
  const [key, out] = [join(folder, 'swarm.key'), join(folder, 'policy.safetensors')]
  assert.equal((await said(['keygen', key])).code, 0)
  const flags = ['--swarm-key', key, '--peer-name']
  // It never learns, and nothing is averaged. With some other seeds, the greedy actions of an untrained network balance the pole.
  const idle = TestDaemon.spawn(context, ['start', '--seed', '3', '--strategy', 'none', '--wait-for-peers', '9', ...flags, 'idle'])
  const { addresses } = await idle.event('listening', DEADLINE_MS)
  const busy = TestDaemon.spawn(context, ['join', addresses[0]!, ...flags, 'busy'], { stepsPerSecond: 20_000 })
  await busy.status(DEADLINE_MS, ({ returnMean }) => (returnMean ?? 0) > 100)
  assert.equal((await said(['pause', '--data-dir', busy.dataDir])).code, 0)
  await idle.status(DEADLINE_MS, ({ peers }) => peers[0]?.name === 'busy')
  const ofSwarm = async (...args: string[]) => {
    const { code, out: text, err } = await said([...args, idle.dataDir, '--of', 'swarm'])
    assert.deepEqual([code, err], [0, ''])
    return text
  }

  const alone = JSON.parse((await said(['eval', busy.dataDir, '--episodes', '10', '--json'])).out)
  const running = JSON.parse(await ofSwarm('eval', '--episodes', '10', '--json'))
  assert.deepEqual([running.from, running.returns], ['peer busy', alone.returns])
  assert.deepEqual(
    running.peers.map(({ name, source }: Record<string, string>) => `${name} ${source}`),
    ['busy fetched', 'idle own'],
  )

  await idle.kill()
  assert.match(await ofSwarm('eval', '--episodes', '10'), /^PEER .*\nbusy .* fetched now\nidle .* this folder's\n.*from peer busy/)

  await busy.terminate()
  const table = await ofSwarm('export', '--out', out)
  assert.match(table, /\nbusy .* fetched .* ago; it does not answer\nidle .*\nwrote .* from peer busy; mean return .* over \d+ episodes\n$/)
  assert.deepEqual(
    (await loadSavedPolicy(out)).parameters,
    (await runPolicy('best', { path: busy.dataDir, warn: assert.fail, fetchHosts: undefined })).parameters,
  )
  const ofFile = await said(['eval', out, '--of', 'swarm'])
  assert.match(ofFile.err, /--of swarm needs the data folder of a peer/)
})

/** Real processes killed without warning go on from their data folders: identity kept, incarnation never reused, back in the swarm by themselves. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { PeerEvent } from '../../src/observe/events.ts'
import { said } from '../cli/fake.ts'
import { TestDaemon } from '../support/daemon.ts'
import { scratchFolder } from '../support/scratch.ts'

/** Generous: the machines that run this are slow and busy. */
const DEADLINE_MS = 60_000

const incarnationOf = ({ dataDir }: TestDaemon) => Number(readFileSync(join(dataDir, 'incarnation'), 'utf8'))

/** At any other moment: test/e2e/kill.test.ts. */
test('killed after a checkpoint, a peer of a swarm goes on, takes over what it missed and averages again', async (context) => {
  const pace = { stepsPerSecond: 1_000 }
  const founder = TestDaemon.spawn(context, ['start', '--no-http'], pace)
  const { addresses, peer: founderId } = await founder.event('listening', DEADLINE_MS)
  const peer = TestDaemon.spawn(context, ['join', addresses[0]!, '--no-http', '--set', 'checkpointSeconds=1'], pace)
  const { peer: id, run } = await peer.event('listening', DEADLINE_MS)
  await Promise.all([peer.event('mix', DEADLINE_MS), peer.event('checkpoint', DEADLINE_MS)])
  const before = incarnationOf(peer)
  await peer.kill()
  const again = TestDaemon.spawn(context, ['start', '--resume', '--no-http', '--set', 'checkpointSeconds=1'], {
    dataDir: peer.dataDir,
    ...pace,
  })
  const listening = await again.event('listening', DEADLINE_MS)
  assert.deepEqual([listening.peer, listening.run], [id, run])
  assert.ok(incarnationOf(again) > before)
  const { from, version } = await again.event('joined', DEADLINE_MS)
  assert.equal(from, founderId)
  assert.ok(version > 0)
  await again.event('mix', DEADLINE_MS)
  const beforeStop = again.events.length
  assert.equal(await again.terminate(), 0)
  assert.ok(again.all('checkpoint', beforeStop).length > 0)
  assert.equal(again.events.at(-1)?.event, 'stopped')
})

test('alone, a stopped run goes on where it stood; what cannot be resumed says why', async () => {
  const data = scratchFolder()
  const start = async (...args: readonly string[]) => {
    const { code, out, err } = await said(['start', ...args, '--json', '--no-http', '--deterministic', '--data-dir', data])
    assert.equal(code, 0, err)
    return out
      .trimEnd()
      .split('\n')
      .map((line): PeerEvent => JSON.parse(line))
  }
  const stopped = (steps: number) => ({ event: 'stopped', reason: `reached ${steps} steps`, steps })
  assert.deepEqual((await start('--until', 'steps=2000')).at(-1), stopped(2_000))
  const second = await start('--resume', '--until', 'steps=4000')
  assert.ok(second.every((event) => event.event !== 'stats' || event.steps >= 2_000))
  assert.deepEqual(second.at(-1), stopped(4_000))

  const folder = join(data, 'checkpoints')
  const oldest = readdirSync(folder)
    .filter((name) => /^\d/.test(name))
    .sort()[0]!
  for (const name of readdirSync(folder)) if (name !== oldest) writeFileSync(join(folder, name), 'damaged')
  const older = await start('--resume', '--until', 'steps=3000')
  const warning = older.find((event) => event.event === 'warning')
  assert.equal(warning?.code, 'bad_checkpoint')
  assert.match(warning.message, new RegExp(`resuming from checkpoints/${oldest}`))
  for (const name of readdirSync(folder)) writeFileSync(join(folder, name), 'damaged')
  const none = await said(['start', '--resume', data])
  assert.equal(none.code, 1)
  assert.match(none.err, /^grapevine: No checkpoint of the run in .* is whole: /)
  const missing = await said(['start', '--resume', join(data, 'nowhere')])
  assert.equal(missing.code, 1)
  assert.match(missing.err, /^grapevine: There is no folder .*nowhere; name the data folder of an earlier run\.$/m)
})

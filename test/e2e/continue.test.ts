/** Services run the same commands after every power cut: with --continue they go on with their run, in whatever order machines come back. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerEvent } from '../../src/observe/events.ts'
import { said } from '../cli/fake.ts'
import { TestDaemon } from '../support/daemon.ts'
import { scratchFolder } from '../support/scratch.ts'

/** Generous: the machines that run this are slow and busy. */
const DEADLINE_MS = 60_000

test('after a power cut the same commands bring back one swarm with one run, and nothing founds another', async (context) => {
  const begin = (args: readonly string[], before?: TestDaemon) =>
    TestDaemon.spawn(context, [...args, '--continue', '--no-http', '--set', 'checkpointSeconds=1'], {
      stepsPerSecond: 1_000,
      ...(before === undefined ? {} : { dataDir: before.dataDir }),
    })
  let founder = begin(['start'])
  const first = await founder.event('listening', DEADLINE_MS)
  const address = first.addresses[0]!
  const joining = ['join', address]
  let other = begin(joining)
  await other.event('mix', DEADLINE_MS)
  await Promise.all([founder.event('checkpoint', DEADLINE_MS), other.event('checkpoint', DEADLINE_MS)])
  await Promise.all([founder.kill(), other.kill()])

  // The one that joined comes back alone, and goes on.
  other = begin(joining, other)
  assert.equal((await other.event('listening', DEADLINE_MS)).run, first.run)
  // The terminal that it was started from is closed; its output goes elsewhere, as with nohup.
  other.signal('SIGHUP')
  founder = begin(['start'], founder)
  const again = await founder.event('listening', DEADLINE_MS)
  assert.deepEqual([again.run, again.peer, again.addresses], [first.run, first.peer, first.addresses])
  await Promise.all([founder.event('mix', DEADLINE_MS), other.event('mix', DEADLINE_MS)])
})

test('a folder with a run says so when another one is founded in it, with the command that goes on with the first', async () => {
  const folder = scratchFolder()
  const once = async (...args: readonly string[]) => {
    const { code, out, err } = await said(['start', ...args, '--json', '--no-http', '--data-dir', folder])
    assert.equal(code, 0, err)
    const events: readonly PeerEvent[] = out
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line))
    return <K extends PeerEvent['event']>(name: K) =>
      events.find((event): event is Extract<PeerEvent, { event: K }> => event.event === name)
  }
  const first = await once('--algo', 'a2c', '--until', 'steps=3000')
  const { run } = first('listening')!
  const second = await once('--env', 'Acrobot-v1', '--until', 'steps=1000')
  const digits = run.slice(0, 16)
  assert.deepEqual(second('warning'), {
    event: 'warning',
    code: 'run_left',
    message: `The data folder also holds run ${digits}, which trained CartPole-v1 for 3,000 steps here and is left as it is; to resume that one instead: grapevine start --resume ${digits} --data-dir ${folder}`,
  })
  const third = await once('--resume', digits, '--until', 'steps=4000')
  assert.equal(third('listening')?.run, run)
  assert.equal(third('stopped')?.steps, 4_000)
})

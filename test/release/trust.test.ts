/** The invite token's trust between real daemons that listen beyond loopback (in a network namespace; skipped where there are none). */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { said } from '../cli/fake.ts'
import { TestDaemon } from '../support/daemon.ts'
import { NatNetwork } from '../support/nat.ts'

const DEADLINE_MS = 90_000
const skip = NatNetwork.missing() ?? false

test('a peer with the token shares its replay, also after --resume; one that joins by address only averages', {
  skip,
}, async (context) => {
  const network = new NatNetwork()
  context.after(() => network.remove())
  const { before, host } = network.open()
  const task = join(import.meta.dirname, 'slow-env.ts')
  const flags = ['--env', task, '--no-http', '--listen', `${host}:0`]
  const sizes = ['env.ms=2', 'learningStarts=64', 'batchSize=16', 'layers=8'].flatMap((each) => ['--set', each])
  const creator = TestDaemon.spawn(
    context,
    [
      'start',
      ...flags,
      ...sizes,
      ...['--algo', 'apex', '--share-experience', 'adaptive', '--period', '2'],
      '--preset',
      'classic',
      '--peer-name',
      'first',
    ],
    { before },
  )
  const { addresses } = await creator.event('listening', DEADLINE_MS)

  // With --trust it offers its transitions, asks for the others', and sends its name, which is shown as a claim.
  const guest = TestDaemon.spawn(context, ['join', addresses[0]!, ...flags, '--trust', '--peer-name', 'third'], { before })
  await Promise.all([creator, guest].map((daemon) => daemon.event('mix', DEADLINE_MS)))
  const token = (await said(['invite', '--data-dir', creator.dataDir])).out.trim()
  const friend = TestDaemon.spawn(context, ['join', token, ...flags, '--peer-name', 'second'], { before })
  const shared = await creator.status(DEADLINE_MS, ({ counters }) => counters.experienceIn! > 0 && counters.experienceOut! > 0)
  assert.deepEqual(shared.peers.map(({ name, trusted }) => `${name} ${trusted}`).sort(), ['second true', 'third false'])

  assert.equal(await friend.terminate(), 0)
  const resumed = TestDaemon.spawn(context, ['start', '--resume', ...flags], { before, dataDir: friend.dataDir })
  const again = await resumed.status(DEADLINE_MS, ({ counters }) => counters.experienceIn! > 0)
  assert.deepEqual([again.trusts, again.peers.flatMap(({ name, trusted }) => (trusted ? name : []))], ['invited', ['first']])
  const { counters } = await guest.status(DEADLINE_MS)
  assert.deepEqual([counters.experienceIn, counters.experienceOut, guest.all('refused'), creator.all('refused')], [0, 0, [], []])
  await Promise.all([creator, guest, resumed].map((daemon) => daemon.terminate()))
})

test('a guest shares no rollouts, replaces no weights and stays a guest across resumes; --announce opens a peer', {
  skip,
}, async (context) => {
  const network = new NatNetwork()
  context.after(() => network.remove())
  const { before, host } = network.open()
  const up = (line: string, dataDir?: string) =>
    TestDaemon.spawn(context, `${line} --no-http`.split(' '), { before, ...(dataDir && { dataDir }) })
  const owner = up(`start --algo impala --share-experience 0.2 --listen ${host}:4001`)
  await owner.event('listening', DEADLINE_MS)
  const guest = up(`join ${host}:4001 --listen ${host}:4002`)
  await owner.event('mix', DEADLINE_MS)
  const updatesOf = async (daemon: TestDaemon) => (await daemon.status(DEADLINE_MS)).updates
  const met = await updatesOf(owner)
  const { counters } = await owner.status(DEADLINE_MS, ({ updates }) => updates > met + 100)
  assert.deepEqual([counters.experienceIn, counters.experienceOut], [0, 0])

  await owner.terminate()
  const left = await updatesOf(guest)
  await guest.status(DEADLINE_MS, ({ updates }) => updates > left + 100)
  const resumed = up(`start --resume --listen ${host}:4001`, owner.dataDir)
  await resumed.event('mix', DEADLINE_MS)
  assert.deepEqual(resumed.all('joined'), [])

  await Promise.all([guest.terminate(), resumed.terminate()])
  // These two end by the signals of `sbatch --signal`.
  for (const [daemon, trusts, signal] of [
    [up('start --resume', guest.dataDir), 'none', 'SIGUSR1'],
    [up(`start --listen 127.0.0.1:4005 --announce ${host}:4006`), 'invited', 'SIGUSR2'],
  ] as const) {
    await daemon.event('stats', DEADLINE_MS)
    assert.equal((await daemon.status(DEADLINE_MS)).trusts, trusts)
    daemon.signal(signal)
    await daemon.event('stopped', DEADLINE_MS)
    assert.deepEqual([(await daemon.ended).code, daemon.log.filter((line) => /debugger/i.test(line))], [0, []])
  }
})

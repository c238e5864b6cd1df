/** The invite token's trust between real daemons that listen beyond loopback (in a network namespace; skipped where there are none). */
import assert from 'node:assert/strict'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { said } from '../cli/fake.ts'
import { TestDaemon } from '../support/daemon.ts'
import { NatNetwork } from '../support/nat.ts'
import { installed } from './released.ts'

const DEADLINE_MS = 90_000
const skip = NatNetwork.missing() ?? false

test('a peer with the token shares rollouts, also after --resume; a released peer joins by address and only averages', {
  skip,
}, async (context) => {
  const network = new NatNetwork()
  context.after(() => network.remove())
  const { before, host } = network.open()
  const { folder, launcher } = installed('6a90513')
  const task = join(folder, 'slow.ts')
  copyFileSync(join(import.meta.dirname, 'slow-env.ts'), task)
  const flags = ['--env', task, '--no-http', '--listen', `${host}:0`]
  const sizes = ['env.ms=2', 'rolloutLength=16', 'epochs=32', 'layers=8'].flatMap((each) => ['--set', each])
  const creator = TestDaemon.spawn(context, ['start', ...flags, ...sizes, '--peer-name', 'first'], { before })
  const { addresses } = await creator.event('listening', DEADLINE_MS)

  // With --trust it offers its rollouts and asks for the others'.
  const guest = TestDaemon.spawn(context, ['join', addresses[0]!, ...flags, '--trust'], { before, launcher })
  await Promise.all([creator, guest].map((daemon) => daemon.event('mix', DEADLINE_MS)))
  const token = (await said(['invite', '--data-dir', creator.dataDir])).out.trim()
  const friend = TestDaemon.spawn(context, ['join', token, ...flags, '--peer-name', 'second'], { before })
  const shared = await creator.status(DEADLINE_MS, ({ counters }) => counters.experienceIn! > 0 && counters.experienceOut! > 0)
  assert.deepEqual(shared.peers.map(({ name, trusted }) => `${name} ${trusted}`).sort(), ['second true', 'undefined false'])

  assert.equal(await friend.terminate(), 0)
  const resumed = TestDaemon.spawn(context, ['start', '--resume', ...flags], { before, dataDir: friend.dataDir })
  const again = await resumed.status(DEADLINE_MS, ({ counters }) => counters.experienceIn! > 0)
  assert.deepEqual([again.trusts, again.peers.flatMap(({ name }) => name ?? [])], ['invited', ['first']])
  const { counters } = await guest.status(DEADLINE_MS)
  assert.deepEqual([counters.experienceIn, counters.experienceOut, guest.all('refused'), creator.all('refused')], [0, 0, [], []])
  await Promise.all([creator, guest, resumed].map((daemon) => daemon.terminate()))
})

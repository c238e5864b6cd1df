/** A private swarm of real daemons: who has its key and is on its list takes part; everyone else gets one sentence and exit code 3. */
import assert from 'node:assert/strict'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { folderStorage } from '../../src/platform/node/storage.ts'
import { saveAddresses } from '../../src/store/addresses.ts'
import { said } from '../cli/fake.ts'
import { TestDaemon } from '../support/daemon.ts'
import { scratchFolder } from '../support/scratch.ts'

const DEADLINE_MS = 60_000

test('without the key, with another one, or not on the list: one sentence, exit 3, and nobody takes part', async (context) => {
  const home = scratchFolder()
  const once = await said(['start', '--until', 'steps=1', '--no-http', '--json', '--data-dir', home])
  const { peer: memberId } = JSON.parse(once.out.split('\n').find((line) => line.includes('"listening"'))!)
  const file = (name: string) => join(home, name)
  for (const name of ['swarm.key', 'other.key']) assert.equal((await said(['keygen', file(name)])).code, 0)
  assert.equal(statSync(file('swarm.key')).mode & 0o777, 0o600)
  const before = readFileSync(file('swarm.key'))
  assert.equal((await said(['keygen', file('swarm.key')])).code, 1)
  assert.deepEqual(readFileSync(file('swarm.key')), before)
  writeFileSync(file('allow'), `# the laboratory\n${memberId} # the one machine\n`)

  const founder = TestDaemon.spawn(context, ['start', '--wait-for-peers', '9', '--swarm-key', file('swarm.key'), '--allow', file('allow')])
  const { addresses, peer } = await founder.event('listening', DEADLINE_MS)
  // Its data folder knows the address from another run, which a refusal must not lead into.
  await saveAddresses(folderStorage(file('stranger')), 'ab'.repeat(32), addresses)
  const refused = async (flags: readonly string[], sentence: RegExp) => {
    const { code, out, err } = await said(['join', addresses[0]!, '--data-dir', file('stranger'), ...flags])
    assert.deepEqual([code, out], [3, ''], err)
    // Where others may only have had no room for it, it says that it asks again.
    const sentences = err.replace(/^\{"level":"info".*retrying for a few seconds.*\n/, '')
    assert.match(sentences, /^grapevine: [^\n]+\n$/)
    assert.match(err, sentence)
  }
  await refused([], /belongs to a private swarm/)
  await refused(['--swarm-key', file('other.key')], /another key/)
  await refused(['--swarm-key', file('swarm.key')], /not on its allow-list/)
  // Only the stranger with the right key gets far enough to be named, as a peer that could not join.
  await founder.event('peer', DEADLINE_MS)
  assert.deepEqual(
    founder.all('peer').map(({ state, notJoined }) => [state, notJoined]),
    [['left', true]],
  )

  const word = (await said(['invite', '--with-key', '--data-dir', founder.dataDir])).out.trim()
  const plan = await said(['join', word, '--dry-run'])
  assert.equal(plan.code, 0, plan.err)
  assert.ok(!plan.out.includes(before.toString().slice(-64)))
  const joiner = TestDaemon.spawn(context, ['join', word], { dataDir: home })
  assert.equal((await joiner.event('joined', DEADLINE_MS)).from, peer)

  const banned = await said(['peers', '--ban', memberId, '--for', '1h', '--why', 'noise', '--data-dir', founder.dataDir])
  assert.deepEqual([banned.code, banned.out], [0, `banned ${memberId} for 1h\n`], banned.err)
  await founder.event('peer', DEADLINE_MS, (event) => event.id === memberId && event.state === 'banned')
  const list = await said(['peers', '--data-dir', founder.dataDir])
  assert.match(list.out, /is banned for another [^:]+: noise\n$/)
  const rows = JSON.parse((await said(['peers', '--json', '--data-dir', founder.dataDir])).out).peers
  const row = rows.find(({ id }: { id: string }) => id === memberId)
  assert.deepEqual([row.state, row.ban.why], ['banned', 'noise'])
  const freed = await said(['peers', '--unban', memberId.slice(-8), '--data-dir', founder.dataDir])
  assert.equal(freed.code, 0, freed.err)
  const since = founder.events.length
  await founder.event('peer', DEADLINE_MS, (event) => event.id === memberId && event.state === 'alive', since)
  assert.deepEqual(await Promise.all([founder.terminate(), joiner.terminate()]), [0, 0])
})

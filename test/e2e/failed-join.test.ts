/** Real daemons: the creator learns why each friend could not join. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { encodeInvitation } from '../../src/wire/invitation.ts'
import { said } from '../cli/fake.ts'
import { TestDaemon } from '../support/daemon.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { scratchFolder } from '../support/scratch.ts'

const DEADLINE_MS = 60_000
const IDLE = ['--wait-for-peers', '9', '--no-http']

function environment(reward: string): string {
  const folder = join(scratchFolder(), 'task')
  mkdirSync(folder)
  const source = `export default class Coin {
    observationSpace = { kind: 'discrete', n: 2 }
    actionSpace = { kind: 'discrete', n: 2 }
    reset() { return { observation: 0 } }
    step(action) { return { observation: 1, reward: ${reward}, terminated: true, truncated: false } }
  }`
  writeFileSync(join(folder, 'coin.mjs'), source)
  return join(folder, 'coin.mjs')
}

test('friends with another file, without the file and with an old token are listed by name with their reasons', async (context) => {
  const creator = TestDaemon.spawn(context, ['start', '--env', environment('action'), ...IDLE])
  const { addresses } = await creator.event('listening', DEADLINE_MS)
  const friends = {
    anna: [addresses[0]!, '--env', environment('2 * action')],
    ben: [addresses[0]!],
    cleo: [encodeInvitation({ run: 'ab'.repeat(32), addresses, swarmKey: null })],
  }
  for (const [name, words] of Object.entries(friends))
    assert.equal((await TestDaemon.spawn(context, ['join', ...words, '--peer-name', name, ...IDLE]).ended).code, 3)
  const { peers } = await creator.status(DEADLINE_MS)
  assert.deepEqual(
    peers.map(({ name, trusted, joinFailure }) => [name, trusted, joinFailure?.code]),
    [
      ['anna', false, 'environment_files'],
      ['ben', false, 'environment_missing'],
      ['cleo', false, 'run'],
    ],
  )
  await creator.event('warning', DEADLINE_MS, ({ message }) => message.startsWith('Peer "cleo"'))
  assert.equal(creator.all('warning').filter(({ code }) => code === 'join_failed').length, 3)
  assert.ok(creator.all('peer').every(({ state, notJoined }) => state === 'connecting' || notJoined))
  const { out } = await said(['peers', '--data-dir', creator.dataDir])
  assert.match(out, /^12D3\w+ +anna +no +not joined .*^12D3\w+ could not join: its environment's files/ms)
})

test('a friend that the allow-list lacks is reported with the id to add', async (context) => {
  const list = join(scratchFolder(), 'allowed')
  writeFileSync(list, `${examplePeerId(1)}\n`)
  const creator = TestDaemon.spawn(context, ['start', '--allow', list, ...IDLE])
  const { addresses } = await creator.event('listening', DEADLINE_MS)
  TestDaemon.spawn(context, ['join', addresses[0]!, ...IDLE])
  const { message } = await creator.event('warning', DEADLINE_MS, ({ code }) => code === 'join_failed')
  const { peers } = await creator.status(DEADLINE_MS)
  assert.deepEqual(
    peers.map(({ trusted, joinFailure }) => [trusted, joinFailure?.code]),
    [[false, 'not_allowed']],
  )
  assert.ok(message.includes(`add ${peers[0]!.id} to the file of --allow`), message)
})

/** Invitations between real daemons: what `grapevine invite` prints is all that `grapevine join` needs; a mangled one costs nobody anything. */
import assert from 'node:assert/strict'
import { readFileSync, statSync } from 'node:fs'
import { test } from 'node:test'
import { decodeInvitation, encodeInvitation } from '../../src/wire/invitation.ts'
import { said } from '../cli/fake.ts'
import { TestDaemon } from '../support/daemon.ts'

const DEADLINE_MS = 60_000

test('an invitation leads into the run, and nothing else shows its secret; one that is mangled or of another run exits with 3 and one sentence', async (context) => {
  const founder = TestDaemon.spawn(context, ['start', '--wait-for-peers', '9', '--browsers', '--verbose', '--metrics', 'csv'])
  const { run, addresses, http, browsers } = await founder.event('listening', DEADLINE_MS)
  const home = founder.dataDir
  const printed = await said(['invite', '--data-dir', home])
  assert.equal(printed.code, 0, printed.err)
  const word = printed.out.trim()
  const secret = new Uint8Array(Buffer.from(readFileSync(`${home}/secrets/${run}`, 'utf8').trim(), 'hex'))
  assert.deepEqual(decodeInvitation(word), { run, addresses, swarmKey: null, secret })

  const joiner = TestDaemon.spawn(context, ['join', word, '--verbose', '--peer-name', 'second'])
  assert.equal((await joiner.event('joined', DEADLINE_MS)).run, run)
  const refused = async (args: readonly string[], sentence: RegExp) => {
    const { code, out, err } = await said(args)
    assert.deepEqual([code, out], [3, ''], err)
    assert.match(err, sentence)
  }
  await refused(['join', `${word.slice(0, 50)}x${word.slice(50)}`], /^grapevine: This invitation is mangled: [^\n]+\n$/)
  const another = encodeInvitation({ run: 'ab'.repeat(32), addresses, swarmKey: null })
  await refused(['join', another, '--data-dir', `${home}/other`], /^grapevine: The peer at [^\n]+ takes part in run [^\n]+\n$/)
  const keyless = await said(['invite', '--with-key', '--data-dir', home])
  assert.deepEqual([keyless.code, keyless.err], [1, 'grapevine: This swarm has no key: leave out --with-key.\n'])

  await founder.status(DEADLINE_MS, ({ peers }) => peers.some(({ name }) => name === 'second'))
  assert.match((await said(['peers', '--data-dir', home])).out, /^12D3\w+ +second +yes +alive/m)
  const routes = ['api/status', 'api/run', 'api/events', 'api/invitation', 'metrics']
  const served = await Promise.all(routes.map(async (route) => (await fetch(new URL(route, http!))).text()))
  const typed = [await said(['join', word, '--dry-run']), await said(['start', word]), await said(['join', `"${word}"`])]
  const shown = JSON.stringify([served, typed, ...[founder, joiner].map(({ events, log }) => [events, log])])
  // Only tokens with a secret begin so.
  assert.ok(!shown.includes(Buffer.from(secret).toString('hex')) && !shown.includes('grapevine:Ag') && word.startsWith('grapevine:Ag'))
  assert.equal(decodeInvitation(`grapevine:${browsers!.split('#')[1]}`).secret, undefined)
  if (process.platform !== 'win32') assert.equal(statSync(`${joiner.dataDir}/secrets/${run}`).mode & 0o777, 0o600)

  await founder.terminate()
  const later = await said(['invite', '--data-dir', joiner.dataDir])
  assert.ok(decodeInvitation(later.out).addresses.length > 0)
  assert.equal(await joiner.terminate(), 0)
  const fromFolder = await said(['invite', '--data-dir', joiner.dataDir])
  assert.deepEqual(decodeInvitation(fromFolder.out), { run, addresses, swarmKey: null, secret })
})

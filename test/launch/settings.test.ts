/** `--hosts` as a list, a file, a field of a settings file and a part of a dry run; and what follows from it for the launcher. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { withHostsFiles } from '../../src/launch/hosts-file.ts'
import { loadRestartAdvice, sameAgain, saveRestartAdvice, withKeptHosts } from '../../src/launch/restart-advice.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { dryRun } from '../../src/session/dry-run.ts'
import { hostsList, readHosts } from '../../src/settings/machines/hosts.ts'
import { successorCommand } from '../../src/settings/machines/successor.ts'
import { settingsIn } from '../../src/settings/printed.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { saveAdvice } from '../../src/store/hosts.ts'
import { seededRandom } from '../../src/util/random.ts'
import { FakeHosts } from '../support/hosts.ts'

function settingsOf(flags: Record<string, unknown>, values?: unknown) {
  const file = values === undefined ? null : { path: 'run.yaml', values }
  return resolveSettings({ command: 'start', addresses: [], flags, file, cores: 12, randomSeed: 1 })
}

test('entries name a host as ssh does, with a number of peers, and add up', () => {
  const entries = ['a, me@b:4,a', 'fe80::1', 'me@[::1]:2', 'ssh://c:2222', 'ssh://d:2222:3', "it's $(x):2 python='/my env/python' cores=3"]
  assert.deepEqual(readHosts(entries), {
    value: [
      { name: 'a', peers: 2 },
      { name: 'me@b', peers: 4 },
      { name: 'fe80::1', peers: 1 },
      { name: 'me@::1', peers: 2 },
      { name: 'ssh://c:2222', peers: 1 },
      { name: 'ssh://d:2222', peers: 3 },
      { name: "it's $(x)", peers: 2, python: '/my env/python', cores: 3 },
    ],
  })
})

test('a wrong entry, and what cannot go with hosts, is refused with the way out', () => {
  const refused: [Record<string, unknown>, RegExp][] = [
    [{ hosts: 'a,,b' }, /--hosts has an entry without a host name/],
    [{ hosts: [] }, /names no host/],
    [{ hosts: 'a:0' }, /number of peers must be a whole number from 1 to 256/],
    [{ hosts: 'a:2222' }, /for a port of ssh write ssh:\/\/a:PORT/],
    [{ hosts: 'a:200,a:200' }, /more than 256 peers on "a"/],
    [{ hosts: 'a slots=4' }, /has "slots" for "a"; a host takes python=, node=, cores=/],
    [{ hosts: 'a python=' }, /python= for "a", which must be a path/],
    [{ hosts: 'a python=x,a python=y' }, /names "a" twice with different settings/],
    [{ hosts: './hosts' }, /give the entries of that file as a list/],
    [{ hosts: 'a', rendezvous: '127.0.0.1:4001' }, /with --rendezvous a scheduler does/],
    [{ hosts: 'a', allow: 'friends' }, /--allow cannot list the peers that --hosts will launch/],
  ]
  for (const [flags, message] of refused) assert.throws(() => settingsOf(flags), { code: 'usage', message })
  const joining = { command: 'join', addresses: ['127.0.0.1:1'], flags: { hosts: 'a' }, file: null, randomSeed: 1 } as const
  assert.throws(() => resolveSettings(joining), { message: /--hosts goes with start/ })
})

test('a hosts file has comments and fields, and its faults name the line', async (context) => {
  const path = join(new FakeHosts(context).root, 'hosts')
  writeFileSync(path, '# the lab\r\na:2\tpython=~/a,b/python  # fast\r\n\r\nb\r\n')
  assert.deepEqual(await withHostsFiles({ hosts: [path, 'c'] }), {
    hosts: [{ name: 'a', peers: 2, python: '~/a,b/python' }, { name: 'b', peers: 1 }, 'c'],
  })
  writeFileSync(path, 'a\nb:many\n')
  await assert.rejects(withHostsFiles({ hosts: path }), { code: 'usage', message: /^Line 2 of .* \(--hosts\) has "b:many"/ })
  await assert.rejects(withHostsFiles({ hosts: 'missing-hosts.txt' }), { message: /^Cannot read the hosts in missing-hosts.txt/ })
})

test('commas in a hosts file separate hosts, and a line that can name no host is refused', async (context) => {
  const path = join(new FakeHosts(context).root, 'hosts')
  const read = async (text: string) => {
    writeFileSync(path, text)
    return settingsOf(await withHostsFiles({ hosts: path }))
  }
  assert.equal(hostsList((await read(`sep=,\r\n"a","b:2"\r\n'c':3 python="my python"\n`)).hosts!), 'a,b:2,c:3 python="my python"')
  await assert.rejects(read('"a\n'), { message: /which is no host's name/ })
  const local = await read('localhost,localhost\n')
  assert.deepEqual([local.hosts?.map(({ name, peers }) => [name, peers]), local.listen], [[['localhost', 2]], ['/ip4/127.0.0.1/tcp/0']])
  const { hosts } = await read('a python=/x/python,b, c python="p,q",\nd python=p,ssh://e:22\n')
  assert.deepEqual(
    hosts?.map(({ name, python }) => `${name} ${python ?? ''}`.trim()),
    ['a /x/python', 'b', 'c p,q', 'd p', 'ssh://e:22'],
  )
  await assert.rejects(read('localhost 4'), { message: /^Line 1 .* write localhost:4/ })
  for (const line of ['a b', 'a;b', 'a,4']) await assert.rejects(read(line), { message: /^Line 1 .* no host's name/ })
})

test('other hosts make the launcher listen on the network, and localhost divides the cores', () => {
  const facts = (flags: Record<string, unknown>) => {
    const { listen, mdns, trust, cores } = settingsOf(flags)
    return [listen[0], mdns, trust, cores]
  }
  assert.deepEqual(facts({ hosts: 'a' }), ['/ip4/0.0.0.0/tcp/0', false, true, 12])
  assert.deepEqual(facts({ hosts: 'a', listen: '127.0.0.1:0' }), ['/ip4/127.0.0.1/tcp/0', false, true, 12])
  assert.deepEqual(facts({ hosts: 'localhost:3' }), ['/ip4/127.0.0.1/tcp/0', false, true, 3])
  assert.deepEqual(facts({ hosts: 'localhost', lan: true }), ['/ip4/0.0.0.0/tcp/0', true, false, 6])
  assert.deepEqual(
    settingsOf({ hosts: 'a,b cores=8', cores: 2 }).hosts?.map(({ cores }) => cores),
    [2, 8],
  )
})

test('a dry run with hosts is a settings file, which opens nothing once they are taken out', () => {
  const flags = { hosts: 'a:2 python=/opt/python,localhost' }
  const printed = JSON.parse(dryRun(settingsOf(flags), { flags, file: null }, true))
  assert.deepEqual(settingsOf({}, settingsIn(printed)).hosts, settingsOf(flags).hosts)
  assert.deepEqual(settingsOf({ hosts: 'localhost' }, settingsIn(printed)).listen, ['/ip4/127.0.0.1/tcp/0'])
  delete printed.settings.hosts
  const alone = settingsOf({}, settingsIn(printed))
  assert.ok(!alone.trust || alone.listen.every((address) => address.includes('127.0.0.1')))
})

test('the command that is suggested after an edit keeps the data folder, so that it replaces the run on the hosts', () => {
  const settings = settingsOf({ hosts: 'a,b', continue: true, 'data-dir': 'run' })
  assert.ok('newRun' in settings.run)
  const manifest = { ...planRun(settings.run.newRun, seededRandom(1, 'run'), 'self'), initialDigest: '' }
  assert.match(successorCommand(settings, manifest, 'run'), /--hosts a,b --data-dir run --init-from run$/)
})

test("Slurm's ranges are expanded in a flag, a map and a file", async (context) => {
  const path = join(new FakeHosts(context).root, 'hosts')
  const names = (flags: Record<string, unknown>) =>
    settingsOf(flags)
      .hosts!.map((host) => Object.values(host).join('*'))
      .join(' ')
  const lists = {
    'node[01-03,07],b': 'node01*1 node02*1 node03*1 node07*1 b*1',
    'me@r[1,2]n[9-10].lab:2': 'me@r1n9.lab*2 me@r1n10.lab*2 me@r2n9.lab*2 me@r2n10.lab*2',
    'n[099-100] python=/env[1]/python': 'n099*1*/env[1]/python n100*1*/env[1]/python',
    'ssh://n[1,2]:22:3': 'ssh://n1:22*3 ssh://n2:22*3',
    '[::1],me@[fe80::1%eth0]:2,ssh://[::2]:22': '::1*1 me@fe80::1%eth0*2 ssh://[::2]:22*1',
  }
  for (const [hosts, expected] of Object.entries(lists)) {
    writeFileSync(path, hosts)
    assert.deepEqual([names({ hosts }), names(await withHostsFiles({ hosts: path }))], [expected, expected])
  }
  assert.equal(names({ hosts: [{ name: 'n[1,3]', peers: 2 }] }), 'n1*2 n3*2')
  assert.equal(settingsOf({ hosts: 'r[1-32]n[1-32]' }).hosts!.length, 1_024)
})

test('a malformed or enormous range is refused, and its part is named', () => {
  const refused = {
    'a,n[01-04': /unmatched bracket in "n\[01-04"/,
    'n1]': /unmatched bracket in "n1\]"/,
    'n[[1-2]]': /unmatched bracket/,
    'n[]': /"" in "n\[\]"/,
    'n[1,a-c]': /"a-c" in .* neither a number nor a range/,
    'n[1:4]': /"1:4" in/,
    'n[1,4-2]': /"4-2" in .* write 2-4/,
    'n[1-99999999999999999999]': /"1-9+" in .* more than 1024 hosts/,
    'r[1-32]n[1-33]': /"1-33" in .* more than 1024 hosts/,
    'a[1-1000],b[1-1000]': /more than 1024 hosts, from "b25" on/,
  }
  for (const [hosts, message] of Object.entries(refused)) assert.throws(() => settingsOf({ hosts }), { code: 'usage', message })
})

test('advice leaves out the hosts that were given back, however they were named', async () => {
  const [storage, run, hosts] = [new MemoryStorage(), 'ab'.repeat(32), 'n[1-3]:2']
  await saveAdvice(storage, run, 'restart', 'the text of an earlier release')
  assert.equal(await loadRestartAdvice(storage, run, []), 'the text of an earlier release')
  assert.match(await loadRestartAdvice(storage, run, ['n2']), /^repeat .* without n2 in --hosts$/)
  for (const settings of [settingsOf({ hosts }), settingsOf({}, { hosts })]) {
    await saveRestartAdvice(storage, run, settings, 'CartPole-v1', 'run', '/home')
    assert.match(await loadRestartAdvice(storage, run, ['n2']), /^in .home, run: grapevine start .*--hosts n1:2,n3:2( |$)/)
  }
  // A failed host is named although the latest command dropped it.
  const failed = ['n1', 'n4'].map((name) => ({ name, peers: 2 }))
  assert.match(await loadRestartAdvice(storage, run, [], failed), /--hosts n1:2,n2:2,n3:2,n4:2( |$)/)
  const mixed = { ...settingsOf({ hosts: 'a,localhost', requirements: 'r.txt' }), swarmKey: { file: 'key' } }
  await saveRestartAdvice(storage, run, mixed, 'CartPole-v1', 'run', '/home')
  assert.match(await loadRestartAdvice(storage, run, ['a']), /start --hosts localhost --data-dir run --continue --swarm-key key$/)
  assert.match(sameAgain(['n2']), /--continue and without n2 in --hosts$/)
  assert.equal(withKeptHosts('start --hosts a,b --seed 1', settingsOf({ hosts: 'a,b' }), ['a']), 'start --hosts b --seed 1')
  const odd = [
    { name: 'me@::1', peers: 2 },
    { name: 'ssh://c', peers: 2 },
    { name: 'd', peers: 3, python: '/a, b/python', cores: 2 },
  ]
  assert.deepEqual(readHosts(hostsList(odd)), { value: odd })
})

test('hosts are counted as they are read, and long text is refused in linear time', async (context) => {
  const path = join(new FakeHosts(context).root, 'hosts')
  const refusals = async (text: string, inline = text) => {
    writeFileSync(path, text)
    const inFile = await withHostsFiles({ hosts: path }).then(JSON.stringify, (error: Error) => error.message)
    return [inFile, (readHosts(inline) as { fault: string }).fault] as const
  }
  const began = performance.now()
  const many = Array<string>(50_000).fill('n[1-1024]:64')
  const [inFile, inline] = await refusals(many.join('\n'), many.join())
  assert.match(inFile, /^Line 5 .* more than 256 peers on "n1"/)
  assert.match(inline, /more than 256 peers on "n1"/)
  const long = (part: string) => part.repeat(200_000)
  const texts = [long('='), long('[1]'), long('['), `a${long(' ')}b`, `n[${long('1')}]`, `[::${long(':')}]`, `n[1-1024] ${long('a')}=`]
  for (const text of texts) for (const message of await refusals(text)) assert.match(message, /^(Line 1 .*)?has .{1,1500}$/)
  // Quadratic time would take minutes.
  assert.ok(performance.now() - began < 10_000)
})

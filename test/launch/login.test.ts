/** How a host's Node is found, and the one line for a host that cannot be logged in to. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { loginCause, loginScript, needsAnswer, wasDropped } from '../../src/launch/login.ts'
import { LoginSlots } from '../../src/launch/setup/login-slots.ts'
import { Ssh } from '../../src/launch/ssh.ts'
import { systemClock } from '../../src/util/system-clock.ts'
import { FakeHosts, program } from '../support/hosts.ts'

const NO_NEWS = { ended: () => undefined, carry: () => undefined }
const node = (version: string, name = version) => `#!/bin/sh\nif [ "$1" = --version ]; then echo ${version}; else echo "runs ${name}"; fi\n`

test('Node is taken from the PATH, the Python package, a version manager or node=, whichever is new enough', (context) => {
  const home = new FakeHosts(context).add('a')
  const started = (host = {}) => {
    const { stdout } = spawnSync('/bin/sh', { input: loginScript(host), env: { HOME: home, PATH: join(home, 'bin') }, encoding: 'utf8' })
    return /^runs (.*)/m.exec(stdout)?.[1]
  }
  program(join(home, 'bin/node'), node('v20.1.0'))
  program(join(home, '.nvm/versions/node/v18.0.0/bin/node'), node('v18.0.0'))
  assert.equal(started(), undefined)
  program(join(home, '.nvm/versions/node/v24.0.0/bin/node'), node('v24.0.0', 'nvm'))
  assert.equal(started(), 'nvm')
  const odd = `it's "$(touch made)"`
  program(join(home, odd, 'python'), '#!/bin/sh\necho "$HOME/wheel/node"\n')
  program(join(home, 'wheel/node'), node('v24.0.0', 'wheel'))
  assert.equal(started({ python: `~/${odd}/python` }), 'wheel')
  assert.equal(existsSync(join(home, 'made')), false)
  program(join(home, 'bin/node'), node('v24.0.0', 'path'))
  assert.equal(started(), 'path')
  assert.equal(started({ node: 'wheel/node' }), 'wheel')
})

test('a host that cannot be used gives its cause and the fix', async (context) => {
  const hosts = new FakeHosts(context)
  const refusing = (said: string) => `echo '${said}' >&2; exit 255`
  hosts.add('password', refusing('me@password: Permission denied (publickey,password).'))
  hosts.add('new', refusing('Host key verification failed.'))
  hosts.add('bare', 'PATH=/nowhere')
  program(join(hosts.add('old', 'PATH=$HOME'), 'node'), node('v18.19.0'))
  const causes: Record<string, RegExp> = {
    'my $(host)': /^unreachable \(ssh: Could not resolve hostname my \$\(host\): .*that `ssh 'my \$\(host\)'` logs in/,
    password: /^ssh cannot log in without a password .* `ssh-copy-id password`/,
    new: /^its host key is not known; log in once with `ssh new`/,
    bare: /^no Node was found; install Node 24 or newer there, .* or give --requirements FILE/,
    old: /^its Node v18.19.0 is too old; install Node 24/,
    '-oProxyCommand=x': /^ssh takes no such host name/,
  }
  const ssh = new Ssh({ command: hosts.ssh })
  const connect = (name: string, through = ssh) => through.connect({ name, peers: 1 }, NO_NEWS, new AbortController().signal)
  for (const [name, message] of Object.entries(causes)) await assert.rejects(connect(name), { code: 'host_failed', message })
  assert.equal(hosts.calls.length, 5)
  assert.ok(hosts.calls.every((call) => call.startsWith('-o BatchMode=yes ') && call.endsWith(' /bin/sh')))
  // A master connection would take the user's own sessions with it when the run ends. ControlPath stays, so an existing one is used.
  assert.ok(hosts.calls.every((call) => call.includes(' -o ControlMaster=no ') && !call.includes('ControlPath')))
  await assert.rejects(connect('a', new Ssh({ command: 'no-such-ssh -q' })), { message: /was not found .*; install OpenSSH/ })
  assert.match(loginCause({ stages: [], stderr: '', code: null }, 'a'), /^unreachable \(no answer within 13 s\)/)

  // In a terminal, ssh gets a second attempt in which it may ask.
  await assert.rejects(connect('password', new Ssh({ command: hosts.ssh, interactive: true })), { message: causes.password })
  assert.deepEqual(
    hosts.calls.slice(5).map((call) => call.includes('BatchMode')),
    [true, false],
  )
})

test('any UTF-8 reaches a host and comes back, also where a chunk ends inside a character', async (context) => {
  const hosts = new FakeHosts(context)
  hosts.add('a')
  const link = await new Ssh({ command: hosts.ssh }).connect({ name: 'a', peers: 1 }, NO_NEWS, new AbortController().signal)
  context.after(() => link.close())
  const name = 'é東🍇\u2028\u2029'.repeat(40_000)
  await link.call('store', 'données', 'run', 1, 'settings.json', JSON.stringify({ 'peer-name': name }))
  assert.ok(readFileSync(join(hosts.home('a'), '.grapevine/hosts/données/run-1/settings.json'), 'utf8').includes(name))
  assert.ok((await link.call('peers', 'données', 'run')).peers[0]!.name === name)
})

test("a banner's words are not taken for ssh's", () => {
  const after = (line: string) => ({
    stages: [],
    stderr: `${line}\r\nkex_exchange_identification: Connection closed by remote host\r\n`,
    code: 255,
  })
  const banner = after(
    'Never share your password. Authentication failures are logged.\nPermission denied? Cannot connect to host? Call us.',
  )
  assert.deepEqual([wasDropped(banner), needsAnswer(banner)], [true, false])
  assert.match(loginCause(banner, 'a'), /^unreachable/)
  for (const line of [
    'me@jump: Permission denied (publickey).',
    'Received disconnect from ::1 port 22:2: Too many authentication failures',
  ])
    assert.deepEqual([wasDropped(after(line)), needsAnswer(after(line))], [false, true])
  assert.equal(wasDropped(after('channel 0: open failed: connect failed: No route to host')), false)
})

test("the wait behind other hosts does not use up a retry's time", async (context) => {
  const hosts = new FakeHosts(context)
  hosts.add('a', "[ -f seen ] || { : >seen; echo 'Connection reset by peer' >&2; exit 255; }; PATH=/nowhere")
  let nowMs = 0
  context.mock.method(systemClock, 'now', () => nowMs)
  context.mock.method(LoginSlots.prototype, 'take', async () => {
    nowMs += 60_000
    return () => undefined
  })
  const connecting = new Ssh({ command: hosts.ssh }).connect({ name: 'a', peers: 1 }, NO_NEWS, new AbortController().signal)
  await assert.rejects(connecting, { message: /^no Node was found/ })
})

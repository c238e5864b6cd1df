/** Hosts that have only Python: they install `--requirements`, or use the launcher's virtual environment in a home folder that they share. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { appendFileSync, cpSync, existsSync, readdirSync, readFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { readRequirements } from '../../../src/launch/setup/requirements.ts'
import { Ssh } from '../../../src/launch/ssh.ts'
import { TestDaemon } from '../../support/daemon.ts'
import { eventually, FakeHosts, peersIn, processesIn, program } from '../../support/hosts.ts'
import { pathWithOnlyPython, writeRequirements } from '../../support/wheels.ts'
import { withoutGymnasium } from './support.ts'

const DEADLINE_MS = 120_000
const NO_NEWS = { ended: () => undefined, carry: () => undefined }
const PIP_VARIABLES = ['PIP_CONFIG_FILE', ...Object.keys(process.env).filter((name) => name.startsWith('PIP_'))]
const skip = process.platform === 'linux' ? withoutGymnasium() : 'looks at processes as Linux shows them'

function bareHost(context: TestContext) {
  const hosts = new FakeHosts(context)
  const home = hosts.add('a', `PATH=$HOME/bin; unset ${PIP_VARIABLES.join(' ')}; export PIP_CONFIG_FILE=/dev/null`)
  pathWithOnlyPython(home)
  const installs: string[] = []
  /** Resolves with the Python of the virtual environment. */
  const install = async (file: string, signal = context.signal) => {
    const setup = { python: null, requirements: await readRequirements(file), onInstalling: () => installs.push(file) }
    const link = await new Ssh({ command: hosts.ssh }).connect({ name: 'a', peers: 1 }, NO_NEWS, signal, setup)
    await link.close()
    return link.python!
  }
  return { hosts, home, install, installs }
}

test("a home folder installs once, and a host without Node uses the launcher's virtual environment", { skip }, async (context) => {
  const { hosts, home, install, installs } = bareHost(context)
  const cwd = join(hosts.root, 'project')
  const file = writeRequirements(cwd, { 'extra-1.0': { 'extra.py': '' } })
  const [python, again] = await Promise.all([install(file), install(file)])
  assert.deepEqual([again, installs.length, readdirSync(home).sort()], [python, 1, ['.grapevine', 'bin', 'profile']])

  cpSync(join(import.meta.dirname, '../../support/courier'), cwd, { recursive: true })
  program(join(cwd, 'tariff.py'), `${readFileSync(join(cwd, 'tariff.py'), 'utf8')}\nimport extra\n`)
  const shared = hosts.add('shared', 'PATH=$HOME/bin; export PYTHONPATH=$HOME/newer XDG_SESSION_ID=1')
  program(join(shared, 'newer/extra-2.0.dist-info/METADATA'), 'Name: extra\nVersion: 2.0\n')
  program(join(shared, 'bin/loginctl'), '#!/bin/sh\necho KillUserProcesses=yes\n')
  program(join(shared, 'bin/systemd-run'), '#!/bin/sh\nshift 4; export IN_SCOPE=1; exec "$@"\n')
  hosts.add('typo')
  const env = { GRAPEVINE_SSH: hosts.ssh, PATH: [dirname(python), process.env.PATH].join(delimiter) }
  const args = [
    'start',
    '--env',
    './courier.py',
    '--set',
    'env.processes=1',
    '--listen',
    '127.0.0.1:0',
    '--hosts',
    'shared,typo python=pyton',
  ]
  const daemon = TestDaemon.spawn(context, args, { cwd, env })
  const said = async (name: string) =>
    (await daemon.event('host', DEADLINE_MS, ({ host, state }) => host === name && state !== 'copying')).message
  assert.match(await said('shared'), /started 1 peer/)
  assert.match(await said('typo'), /^python=pyton names no program there/)
  const warnings = Object.fromEntries(daemon.all('warning').map(({ code, message }) => [code, message]))
  assert.match(warnings.host_versions!, /^Host shared .*: extra 2\.0 \(here 1\.0\)\./)
  assert.match(warnings.host_logout!, /enable-linger/)
  assert.match(readFileSync(`/proc/${peersIn(shared)[0]!.pid}/environ`, 'utf8'), /IN_SCOPE=1/)
  assert.equal(existsSync(join(shared, '.grapevine/hosts/venvs')), false)
  daemon.signal('SIGINT')
  assert.equal((await daemon.ended).code, 0)
})

test('a failed install shows its last lines as text, and leaves as little as a cancelled one', { skip }, async (context) => {
  const { home, install } = bareHost(context)
  const file = join(home, 'r.txt')
  program(file, '--no-index\nabsent==1')
  await assert.rejects(install(file), {
    code: 'host_failed',
    message: /^installing the requirements failed.*(\n {2}.*)+No matching distribution/,
  })
  program(join(home, 'bin/uv'), '#!/bin/sh\nprintf "\\033[2Juv $1 $2"; exit 1\n')
  await assert.rejects(install(file), { message: /:\n {3}\[2Juv pip install$/ })

  program(join(home, 'bin/uv'), '#!/bin/sh\n: >"$HOME/began"; /bin/sleep 600\n')
  const leaving = new AbortController()
  const cancelled = assert.rejects(install(file, leaving.signal), { name: 'AbortError' })
  await eventually('the installer runs', DEADLINE_MS, () => existsSync(join(home, 'began')))
  leaving.abort()
  await cancelled
  await eventually('no process is left', 5_000, () => processesIn(home).length === 0)
  assert.deepEqual(
    readdirSync(join(home, '.grapevine/hosts/venvs')).filter((name) => /^[0-9a-f]{12}$/.test(name)),
    [],
  )
})

test('a host with uv installs from where its pip settings say', { skip }, async (context) => {
  const { hosts, home, install } = bareHost(context)
  writeRequirements(join(home, 'mirror'), { 'private-1.0': { 'private.py': '' } })
  hosts.add('a', `PATH=$HOME/bin; unset XDG_CONFIG_HOME ${PIP_VARIABLES.join(' ')}; export PIP_FIND_LINKS=../../../../../mirror/wheels`)
  program(join(home, '.config/pip/pip.conf'), '[global]\nno-index = true\n')
  program(join(home, 'bin/uv'), '#!/bin/sh\necho "uv $* from $UV_FIND_LINKS"; exit 1\n')
  const file = join(hosts.root, 'r.txt')
  const cwd = process.cwd()
  process.chdir(hosts.root)
  context.after(() => process.chdir(cwd))
  program(file, 'private')
  assert.match(execFileSync(await install(file), ['-c', 'import private; print(private)'], { encoding: 'utf8' }), /venvs.*private\.py/)

  // A Python without pip and ensurepip, as Debian's is.
  program(join(home, 'no-pip/sitecustomize.py'), 'import sys\nsys.modules["pip"] = sys.modules["ensurepip"] = None\n')
  appendFileSync(join(home, 'profile'), 'export PYTHONPATH=$HOME/no-pip\n')
  program(file, 'private==1.0')
  await assert.rejects(install(file), { message: /uv pip install .* --no-index .* from \S+mirror\/wheels$/ })
})

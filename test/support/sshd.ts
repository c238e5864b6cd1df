/** A real sshd for each of the hosts a, b and c, in network namespaces of their own and with empty home folders. Needs root and OpenSSH. */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import { quoted } from '../../src/util/shell/quoted.ts'
import type { FakeHosts } from './hosts.ts'
import type { NatNetwork } from './nat.ts'
import { pathWithOnlyPython } from './wheels.ts'

export const SSHD = '/usr/sbin/sshd'
export const NAMES = ['a', 'b', 'c']

/** Resolves with the command that logs in to them. With the address of a `laptop`, they have only Python, and only port 22 is open to it. */
export async function startServers(
  context: Pick<TestContext, 'after'>,
  network: Pick<NatNetwork, 'open'>,
  hosts: FakeHosts,
  laptop?: string,
): Promise<string> {
  const inRoot = (name: string) => join(hosts.root, name)
  for (const key of ['host-key', 'user-key']) execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', inRoot(key)])
  // Where sshd confines what it runs before a login.
  mkdirSync('/run/sshd', { recursive: true })
  const entries = NAMES.map(async (name) => {
    const { before, host } = network.open()
    mkdirSync(hosts.home(name), { recursive: true })
    const options = [`HostKey "${inRoot('host-key')}"`, `AuthorizedKeysFile "${inRoot('user-key.pub')}"`, 'StrictModes no', 'PidFile none']
    for (const rule of laptop === undefined ? [] : ['-p tcp --dport 22 -j ACCEPT', '-j DROP'])
      execFileSync(before[0]!, [...before.slice(1), 'iptables', '-A', 'INPUT', '-s', laptop!, ...rule.split(' ')])
    const path = laptop === undefined ? `${dirname(process.execPath)}:${process.env.PATH}` : pathWithOnlyPython(hosts.home(name))
    const variables = `SetEnv "HOME=${hosts.home(name)}" "PATH=${path}"`
    writeFileSync(inRoot(`sshd-${name}`), [...options, variables, `ListenAddress ${host}`, ''].join('\n'))
    const server = spawn(before[0]!, [...before.slice(1), SSHD, '-D', '-e', '-f', inRoot(`sshd-${name}`)])
    context.after(() => void server.kill())
    assert.match(String(await once(server.stderr, 'data')), /listening/)
    server.stderr.resume()
    return `Host ${name}\n  HostName ${host}\n`
  })
  writeFileSync(inRoot('known-hosts'), `* ${readFileSync(inRoot('host-key.pub'), 'utf8')}`)
  const all = `Host *\n  IdentityFile "${inRoot('user-key')}"\n  UserKnownHostsFile "${inRoot('known-hosts')}"\n  CheckHostIP no\n`
  writeFileSync(inRoot('config'), [...(await Promise.all(entries)), all].join(''))
  return `ssh -F ${quoted(inRoot('config'))}`
}

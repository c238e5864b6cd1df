/** Suggested commands are split by a real shell, and compared with what the peer was given. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { withProgram } from '../../src/session/program-words.ts'
import { againWith, joinFlags, resumeCommand } from '../../src/settings/machines/commands.ts'
import { successorCommand } from '../../src/settings/machines/successor.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { commandLine } from '../../src/util/shell/command.ts'
import { encodeInvitation } from '../../src/wire/invitation.ts'
import type { Manifest } from '../../src/wire/manifest.ts'

const pasted = (line: string) =>
  execFileSync('sh', ['-c', `printf '%s\\0' ${line}`], { encoding: 'utf8' })
    .split('\0')
    .slice(0, -1)

const modules = [{ file: '/home/u/my work/task.ts', version: '1' }]
const manifest = {
  environment: { id: 'Task-v0', version: '1', options: { level: 3 } },
  algorithm: { id: 'ppo', hyperparameters: {} },
} as unknown as Manifest

function given(flags: Record<string, unknown>, addresses: string[] = []) {
  const command = addresses.length === 0 ? 'start' : 'join'
  return resolveSettings({ command, addresses, flags, typed: { ...flags, env: 'my work/task.ts' }, file: null, modules, randomSeed: 1 })
}

test('words stay as they are in a shell', () => {
  const words = ['a b', "it's", '"x"', '$(id)', '`id`', 'a\\b', '~', '*', '{index+1}', '=ls', '', 'a;b', '#', 'é', 'x\ny']
  assert.deepEqual(pasted(commandLine(words)), ['grapevine', ...words])
})

test('the join line has the paths as they were typed, and what the joiner needs to reach the run and be trusted', () => {
  const line = (flags: Record<string, unknown>) => pasted(joinFlags(given(flags), 'Task-v0').join(' '))
  const env = ['--env', 'my work/task.ts']
  assert.deepEqual(line({}), env)
  assert.deepEqual(line({ lan: true, until: ['solved'] }), [...env, '--lan'])
  assert.deepEqual(line({ lan: true, trust: true }), [...env, '--lan', '--trust'])
  assert.deepEqual(line({ lan: true, 'swarm-key': 'my.key', include: ['maps'] }), [
    ...env,
    '--include',
    'maps',
    '--lan',
    '--swarm-key',
    'my.key',
  ])
  assert.deepEqual(line({ listen: ['0.0.0.0:4001'], allow: 'ids' }), [...env, '--lan', '--no-mdns', '--allow', 'ids'])
})

test('the successor of a private run is private, and has what was typed', () => {
  const settings = given({ lan: true, 'swarm-key': 'my key', set: ['learningRate=1e-3'], continue: true, 'data-dir': 'a run/' })
  assert.deepEqual(pasted(successorCommand(settings, manifest, 'a run/')), [
    ...['grapevine', 'start', '--env', 'my work/task.ts', '--algo', 'ppo', '--set', 'learningRate=1e-3', '--set', 'env.level=3'],
    ...['--lan', '--swarm-key', 'my key', '--data-dir', 'a run-2', '--init-from', 'a run/'],
  ])
  assert.deepEqual(pasted(resumeCommand(settings, 'a run', manifest, '0123abcd')), [
    ...['grapevine', 'start', '--resume', '0123abcd', '--data-dir', 'a run', '--env', 'my work/task.ts', '--lan', '--swarm-key', 'my key'],
  ])
})

test('advice repeats the flags of a command, and never its invite token', () => {
  assert.equal(
    againWith(given({ lan: true, 'data-dir': 'd' }, ['127.0.0.1:4001']), { env: 'walk.py' }),
    '`grapevine join /ip4/127.0.0.1/tcp/4001 --lan --data-dir d --env walk.py`',
  )
  const invitation = { run: 'ab'.repeat(32), addresses: ['/ip4/127.0.0.1/tcp/4001'], swarmKey: new Uint8Array(32) }
  const invited = given({}, [encodeInvitation(invitation)])
  assert.equal(againWith(invited, { env: 'walk.py' }), 'add `--env walk.py` to the same command')
  assert.match(successorCommand(invited, manifest, 'd'), / --swarm-key KEY-FILE /)
})

test('commands in messages begin with what starts this program', () => {
  const message =
    'See grapevine status, or stop it (grapevine stop --data-dir d) and resume: grapevine start --resume; see grapevine start --help.'
  assert.equal(
    withProgram(message, 'npm run grapevine --'),
    'See grapevine status, or stop it (npm run grapevine -- stop --data-dir d) and resume: npm run grapevine -- start --resume; see grapevine start --help.',
  )
})

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Awake } from '../../../../src/platform/node/system/awake.ts'
import { program } from '../../../support/hosts.ts'
import { FakeInhibitor, until } from '../../../support/inhibitor.ts'
import { asPlatform, withVariable } from '../../../support/other-systems.ts'
import { scratchFolder } from '../../../support/scratch.ts'

const unix = { skip: process.platform === 'win32' }

function kept(context: TestContext, platform: NodeJS.Platform, path: string) {
  asPlatform(context, platform)
  withVariable(context, 'PATH', path)
  const told: string[] = []
  const awake = new Awake((message) => told.push(message))
  context.after(() => awake.close())
  awake.keep(true)
  return { awake, told }
}

const hasChild = () => process.getActiveResourcesInfo().includes('ProcessWrap')

for (const [platform, name, first] of [
  ['linux', 'systemd-inhibit', '--what=idle:sleep'],
  ['darwin', 'caffeinate', '-i'],
] as const) {
  test(`${name} holds while that is wanted, which is said once`, unix, async (context) => {
    const fake = new FakeInhibitor(name)
    const { awake, told } = kept(context, platform, fake.path)
    awake.keep(true)
    await until(() => told.length > 0)
    assert.equal(fake.running, 1)
    awake.keep(false)
    await until(() => fake.running === 0)
    awake.keep(true)
    await until(() => fake.running === 1)
    await awake.close()
    awake.keep(true)
    await until(() => fake.running === 0 && !hasChild())
    assert.deepEqual(fake.calls, [first, first])
    assert.deepEqual(told, [`keeping this machine from idle sleep while this peer learns (${name})`])
  })
}

test('a user who may not block sleep blocks idleness, and is told what that leaves', unix, async (context) => {
  const fake = new FakeInhibitor('systemd-inhibit', 'case $1 in *sleep) echo "Access denied" >&2; exit 1; esac')
  const { told } = kept(context, 'linux', fake.path)
  await until(() => told.length > 0)
  assert.deepEqual(fake.calls, ['--what=idle:sleep', '--what=idle'])
  assert.match(told[0]!, /may still suspend it/)
})

test('a program that refuses is not asked again, and nothing is said', unix, async (context) => {
  const fake = new FakeInhibitor('systemd-inhibit', 'echo "Failed to connect to bus"; exit 1')
  const { awake, told } = kept(context, 'linux', fake.path)
  await until(() => fake.calls.length === 2 && !hasChild())
  awake.keep(false)
  awake.keep(true)
  assert.deepEqual([told, hasChild()], [[], false])
})

test('a program that hangs is ended too, and nothing is said', unix, async (context) => {
  const fake = new FakeInhibitor('systemd-inhibit', 'exec sleep 100')
  const { awake, told } = kept(context, 'linux', fake.path)
  await until(() => fake.running === 1)
  await awake.close()
  await until(() => fake.running === 0)
  assert.deepEqual(told, [])
})

for (const platform of ['linux', 'win32'] as const) {
  test(`without the program nothing is said on ${platform}`, unix, async (context) => {
    withVariable(context, 'SystemRoot', scratchFolder())
    const { told } = kept(context, platform, scratchFolder())
    await until(() => !hasChild())
    assert.deepEqual(told, [])
  })
}

test("on Windows the system's own PowerShell sets the execution state", unix, async (context) => {
  const root = scratchFolder()
  const script = '#!/bin/sh\ncase $* in *"SetThreadExecutionState(0x80000001)"*) echo grapevine-holds; read -r _; esac\n'
  program(join(root, 'System32/WindowsPowerShell/v1.0/powershell.exe'), script)
  withVariable(context, 'SystemRoot', root)
  const { awake, told } = kept(context, 'win32', '')
  await until(() => told.length > 0)
  assert.match(told[0]!, /Windows' execution state/)
  awake.keep(false)
  await until(() => !hasChild())
})

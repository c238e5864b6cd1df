/** Real daemons whose environment is away for a while, in both languages. */
import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { TestDaemon } from '../support/daemon.ts'
import { scratchFolder } from '../support/scratch.ts'

const DEADLINE_MS = 60_000
const TYPESCRIPT = ['--env', join(import.meta.dirname, '../support/away-env.ts')]
const PYTHON = ['--env', join(import.meta.dirname, '../support/away_env.py'), '--set', 'env.processes=2']

/** A daemon that trains. `fail` makes the named calls fail until `restore` is called, and resolves when the daemon says that it waits. */
async function training(context: TestContext, args: readonly string[], calls: readonly string[]) {
  const folder = scratchFolder()
  const daemon = TestDaemon.spawn(context, ['start', ...args], { env: { AWAY: folder }, stepsPerSecond: 1_000 })
  await daemon.status(DEADLINE_MS, ({ updates }) => updates > 0)
  const fail = () => {
    for (const call of calls) writeFileSync(join(folder, call), '')
    return daemon.event('warning', DEADLINE_MS, ({ code }) => code === 'environment_away', daemon.events.length)
  }
  const restore = () => {
    for (const call of calls) rmSync(join(folder, call))
  }
  return { daemon, fail, restore }
}

for (const [name, args, calls] of [
  ['a module in worker threads', [...TYPESCRIPT, '--actors', '2'], ['step', 'make']],
  ['Python processes that raise in their steps', PYTHON, ['step']],
  ['Python processes that die and then cannot import', PYTHON, ['exit', 'import']],
] as const)
  test(`training continues after an outage of ${name}, and a signal ends the next wait`, {
    skip: args === PYTHON && withoutGymnasium(),
  }, async (context) => {
    const { daemon, fail, restore } = await training(context, args, calls)
    assert.match((await fail()).message, /has worked and now keeps failing, at last because it .*the licence server does not answer/)
    const { steps } = await daemon.status(DEADLINE_MS)
    restore()
    await daemon.status(DEADLINE_MS, (status) => status.steps > steps + 1_000)
    await fail()
    const before = daemon.events.length
    assert.equal(await daemon.terminate(), 0)
    assert.equal(daemon.all('checkpoint', before).length, 1)
    const told = daemon.all('warning').flatMap(({ code }) => (code.startsWith('environment_') ? code : []))
    assert.deepEqual(told, ['environment_away', 'environment_back', 'environment_away'])
  })

for (const algorithm of ['ppo', 'dqn'])
  test(`a time limit ends a run of ${algorithm} during an outage`, async (context) => {
    const args = [...TYPESCRIPT, '--algo', algorithm, '--checkpoint-replay', '--until', 'minutes=0.15', '--eval-every', '500']
    const { daemon, fail } = await training(context, args, ['reset'])
    await fail()
    assert.equal((await daemon.event('stopped', DEADLINE_MS)).reason, 'reached 0.15 minutes')
    assert.equal((await daemon.ended).code, 0)
    assert.deepEqual(
      daemon.all('warning').filter(({ code }) => code.startsWith('checkpoint')),
      [],
    )
  })

/** What people stored with any release opens and resumes, and the programs that follow the last release's manual run. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { folderStorage } from '../../src/platform/node/storage.ts'
import { loadCheckpoint } from '../../src/store/checkpoints.ts'
import { loadLedger } from '../../src/store/ledger.ts'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { withBuiltDaemon } from '../python/support.ts'
import { SOURCE_NODE } from '../support/source-node.ts'
import { assertNear, evaluate, grapevine, STORED_RUNS, unpacked } from './released.ts'

const LAST_RELEASE = '4ce20d5a'

/** The steps by which a run is resumed, until it has made an update. A replay buffer that was not saved must fill again first. */
const RESUMED_STEPS = { usually: 50, offPolicy: 1_100 }

const SMALL = ['--eval-every', '0', '--cores', '1', '--no-http', '--json']

const newest = (folder: string) => loadCheckpoint(folderStorage(folder), folder)

for (const run of STORED_RUNS) {
  const { release, name, version, mean, env = '', policy } = run
  const isOneAgent = name.startsWith('turns')
  test(`the run ${name} of ${release} is evaluated and resumed`, { skip: /^gym:|\.py$/.test(env) && withoutGymnasium() }, async () => {
    process.chdir(unpacked(release))
    for (const saved of [[name, '--of', 'self'], ...(policy === undefined ? [] : [[policy]])]) {
      const played = await evaluate(run, ...saved)
      assertNear(played, mean)
      if (saved[0] === name) assert.equal(played.version, version)
      if (isOneAgent) assert.equal(played.opponent, undefined)
    }

    const { facts: before, state } = await newest(name)
    const refills = 'target' in state && !('algorithm/replay/counters' in state)
    const until = `steps=${before.steps + (refills ? RESUMED_STEPS.offPolicy : RESUMED_STEPS.usually)}`
    const events = await grapevine(run, 'start', '--resume', name, '--until', until, ...SMALL)
    assert.equal(events.includes('"no_self_play"'), isOneAgent)
    const { facts: after } = await newest(name)
    assert.equal(after.run, before.run)
    assert.ok(after.version > version, `version ${after.version}`)
  })
}

test('a folder with hosts keeps the steps of their peers', async () => {
  process.chdir(unpacked('90f0eff2'))
  await grapevine({}, 'start', '--resume', 'hosts', '--until', 'steps=6200', ...SMALL)
  const { ledger } = await loadLedger(folderStorage('hosts'), (await newest('hosts')).facts.run)
  const steps = Object.values(ledger.trusted.byPeer).map((entry) => entry.steps)
  assert.deepEqual(steps.sort(), [5_560, 6_200])
})

test('a program that uses the library of the last release runs', async () => {
  const cwd = unpacked(LAST_RELEASE)
  writeFileSync(`${cwd}/package.json`, '{ "type": "module" }')
  const { stdout } = await promisify(execFile)(process.execPath, [...SOURCE_NODE, 'program.mjs'], {
    cwd,
    env: { ...process.env, TMPDIR: cwd },
  })
  assert.match(stdout, /^the program of the release runs$/m)
})

test('a program that uses the Python package of the last release runs', { skip: withoutGymnasium() }, async () => {
  const cwd = unpacked(LAST_RELEASE)
  const { stdout } = await promisify(execFile)('python3', ['program.py'], { cwd, env: { ...withBuiltDaemon(), TMPDIR: cwd } })
  assert.match(stdout, /^the program of the release runs$/m)
})

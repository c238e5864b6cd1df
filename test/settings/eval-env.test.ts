/** The evaluation environment is a local setting, which commands, hosts and the data folder keep. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { checkEvalEnv } from '../../src/daemon/eval-env/fit.ts'
import { withRememberedEvalEnv } from '../../src/daemon/eval-env/remembered.ts'
import { storedEvalEnv } from '../../src/daemon/eval-env/stored.ts'
import { taskOf } from '../../src/launch/task.ts'
import { folderStorage } from '../../src/platform/node/storage.ts'
import { dryRun } from '../../src/session/dry-run.ts'
import { resumeCommand } from '../../src/settings/machines/commands.ts'
import { settingsIn } from '../../src/settings/printed.ts'
import { type PeerSettings, resolveSettings } from '../../src/settings/settings.ts'
import { saveEvalEnvRecord } from '../../src/store/eval-env.ts'

const GIVEN = { 'eval-env': 'CartPole-v1', set: ['evalEnv.length=2'] }

function settingsOf(flags: unknown): PeerSettings {
  return resolveSettings({ command: 'start', addresses: [], flags: Object(flags), file: null, randomSeed: 1 })
}

test('it stays out of the manifest, and survives --dry-run, the resume command and the way to a host', async () => {
  const printed = (flags: Record<string, unknown>) => JSON.parse(dryRun(settingsOf(flags), { flags, file: null }, true))
  assert.deepEqual(printed(GIVEN).manifest, printed({}).manifest)
  assert.match(resumeCommand(settingsOf(settingsIn(printed(GIVEN))), 'run', null), /--eval-env CartPole-v1 --set .?evalEnv\.length=2/)
  const flags = (await taskOf(settingsOf({ ...GIVEN, hosts: 'a' }), 'run')).flags(undefined, true)
  assert.deepEqual([flags['eval-env'], Object(flags.set)['evalEnv.length']], ['CartPole-v1', 2])
})

test('contradictions and other spaces are refused', async () => {
  for (const other of [{ 'eval-every': 0 }, { search: true }, { resume: true, observe: true }])
    assert.throws(() => settingsOf({ ...GIVEN, ...other }), /--eval-env is for evaluations/)
  await assert.rejects(checkEvalEnv(settingsOf({ 'eval-env': 'Acrobot-v1' })), /Box\(6\).*Box\(4\).*Discrete\(3\).*Discrete\(2\)/)
})

test('a data folder remembers it, but names no code to run', async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'grapevine-'))
  context.after(() => rmSync(folder, { recursive: true }))
  const storage = folderStorage(folder)
  assert.equal(await storedEvalEnv(folder, 'a'), null)
  await saveEvalEnvRecord(storage, 'a', { id: null, options: { length: 2, python: './other' } })
  assert.deepEqual(await storedEvalEnv(folder, 'a'), { options: { length: 2 } })
  await saveEvalEnvRecord(storage, 'a', { id: 'own-v0', module: { file: 'own.ts', version: 'x' }, options: {} })
  await assert.rejects(storedEvalEnv(folder, 'a'), /own\.ts.*never names code/)
  await assert.rejects(withRememberedEvalEnv(settingsOf({ resume: true }), storage, 'a'), /--eval-env own\.ts/)
})

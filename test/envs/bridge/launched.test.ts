/** What hosts are given of a Python environment is the same environment there, with other paths and without the launcher's variables. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { manifestOptions } from '../../../src/envs/identity/arguments/arguments.ts'
import { listFiles } from '../../../src/envs/identity/files/listing.ts'
import { findEnvironment } from '../../../src/envs/registry.ts'
import { taskOf } from '../../../src/launch/task.ts'
import { ownEnvironment } from '../../../src/platform/node/preflight/own-environment.ts'
import { earlyOptions } from '../../../src/settings/assignments.ts'
import { resolveSettings } from '../../../src/settings/settings.ts'
import { FakeHosts } from '../../support/hosts.ts'
import { withoutGymnasium } from './support.ts'

const PROGRAM = join(import.meta.dirname, '../../../src/cli/grapevine.cjs')
const COURIER = join(import.meta.dirname, '../../support/courier')
const MAKE = `
def make(levels, port, word):
    assert open(levels).read() == "hard" and word == "it's $(x)"
    return Courier()
`

test('modules from outside, files in arguments and a network keep their meaning', { skip: withoutGymnasium() }, async (context) => {
  const { root } = new FakeHosts(context)
  const write = (name: string, text: string) => {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
  cpSync(COURIER, join(root, 'work/sim'), { recursive: true })
  write('work/sim/courier.py', `import helper\n${readFileSync(join(COURIER, 'courier.py'), 'utf8')}${MAKE}`)
  write('work/sim/private/token', 'not for hosts')
  write('work/model.ts', "import './layers.ts'")
  write('work/layers.ts', '')
  write('library/helper.py', '')
  write('data/levels.txt', 'hard')
  const [cwd, { PYTHONPATH = '' }] = [process.cwd(), process.env]
  context.after(() => {
    process.chdir(cwd)
    process.env.PYTHONPATH = PYTHONPATH
  })
  process.chdir(join(root, 'work'))
  process.env.PYTHONPATH = join(root, 'library')

  const set = [`env.levels=${join(root, 'data/levels.txt')}`, 'env.port={index+5000}', "env.word=it's $(x)"]
  const { id, module } = (await ownEnvironment('sim/courier.py', earlyOptions([set])))!
  const flags = { env: id, set, hosts: 'a', include: 'sim', exclude: 'private', until: 'solved,minutes=5', threshold: 0.9 }
  const settings = resolveSettings({ command: 'start', addresses: [], flags, file: null, modules: [module], randomSeed: 1 })
  const task = await taskOf({ ...settings, networkModule: { file: join(root, 'work/model.ts'), version: '' } }, join(root, 'run'))
  const inWork = ['layers.ts', 'model.ts', 'sim/courier.py', 'sim/helper.py', 'sim/stops.csv', 'sim/tariff.py']
  assert.deepEqual([...task.paths.keys()].sort(), ['data/levels.txt', ...inWork.map((name) => `work/${name}`)])
  const { network, ...second } = task.flags(undefined, true)
  assert.equal(network, './model.ts')

  for (const [name, path] of task.paths) cpSync(path, join(root, 'host', name))
  write('settings.json', JSON.stringify(second))
  const there = { cwd: join(root, 'host', task.layout.cwd), env: { ...process.env, PYTHONPATH }, encoding: 'utf8' } as const
  const dryRun = [PROGRAM, 'start', '--config', join(root, 'settings.json'), '--dry-run', '--json', '--share-experience', 'none']
  const printed = JSON.parse(execFileSync(process.execPath, dryRun, there))
  const options = settings.environmentOptions
  assert.deepEqual(printed.manifest.environment.files.digests, listFiles(findEnvironment(id, options), options, settings)!.files.digests)
  const { word, ...shown } = printed.manifest.environment.options
  assert.match(word, /^private:/)
  assert.deepEqual({ ...shown, word: "it's $(x)" }, manifestOptions(id, options))
  assert.equal(JSON.stringify(second).includes("it's $(x)"), true)
  assert.deepEqual([printed.settings.until, printed.settings.threshold], [{ kind: 'solved', minutes: 5 }, 0.9])
})

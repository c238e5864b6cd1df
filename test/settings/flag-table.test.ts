/** A row of the table is all that a flag needs: every interface follows it. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { taskOf } from '../../src/launch/task.ts'
import { tabSettings } from '../../src/platform/browser/settings.ts'
import { callOf } from '../../src/session/train/request.ts'
import { FLAGS, type Flag, LOCAL_FLAGS, RUN_FLAGS, settingOf } from '../../src/settings/flag-table.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { NOT_IN_TRAIN, snakeCase } from '../../src/util/advice.ts'
import type { Invitation } from '../../src/wire/invitation.ts'
import { said } from '../cli/fake.ts'
import { scratchFolder } from '../support/scratch.ts'

const folder = scratchFolder()
const LOCAL = Object.entries<Flag>(LOCAL_FLAGS).filter(([, { hidden }]) => !hidden)

const SAMPLES: Readonly<Record<string, unknown>> = {
  ...{ switch: true, number: 1.5, count: 7, size: '512MiB', name: 'left', file: 'a-file', folder: 'a-folder', paths: 'data' },
  ...{ listen: '127.0.0.1:4001', announce: '127.0.0.1:4002', http: '127.0.0.1:4003', metrics: 'csv', until: 'minutes=5' },
  findings: 'hash_order',
  device: 'cpu',
}

/** They have no effect on loopback. A dry run opens no socket. */
const NEED_LAN = ['trust', 'upnp']

/** A value other than the default. */
function sampleOf({ type, default: usual }: Flag): unknown {
  if (typeof type === 'string') return SAMPLES[type]
  return ('words' in type ? type.words : [type.max, type.min]).find((value) => value !== usual)
}

const resolved = (flags: Record<string, unknown>) => resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 })

async function dryRun(...words: string[]) {
  const { code, out, err } = await said(['start', ...words, '--dry-run', '--json'])
  assert.equal(code, 0, err)
  return JSON.parse(out)
}

function fromFile(values: object, ...words: string[]) {
  const file = join(folder, 'settings.json')
  writeFileSync(file, JSON.stringify(values))
  return dryRun('--config', file, ...words)
}

test('help and completion list every flag that is not hidden', async () => {
  const fish = (await said(['completion', 'fish'])).out
  for (const command of ['start', 'join']) {
    const help = (await said([command, '--help-all'])).out
    for (const [name, { hidden, startOnly }] of Object.entries(FLAGS)) {
      const isListed = !hidden && (command === 'start' || name === 'env' || !(startOnly || name in RUN_FLAGS))
      assert.deepEqual([help.includes(`\n  --${name} `), fish.includes(`from ${command}' -l ${name} `)], [isListed, isListed], name)
    }
  }
})

for (const [name, row] of LOCAL.filter(([, { combined }]) => !combined))
  test(`--${name} is the same setting from the command line, a file and a saved dry run`, async () => {
    const value = sampleOf(row)
    const beside = name === 'observe' || row.type === 'paths' ? ['--resume'] : ['--seed=1', ...(NEED_LAN.includes(name) ? ['--lan'] : [])]
    const printed = await dryRun(`--${name}${value === true ? '' : `=${value}`}`, ...beside)
    assert.notDeepEqual(printed.settings[settingOf(name)], (await dryRun(...beside)).settings[settingOf(name)])
    assert.deepEqual(await fromFile({ [name]: value }, ...beside), printed)
    assert.deepEqual(await fromFile(printed), printed)
  })

test('a default is what a peer has without the flag, also in a tab', () => {
  const tab = Object(tabSettings({ addresses: [], run: '' } as unknown as Invitation))
  const usual = Object(resolved({}))
  for (const [name, row] of LOCAL) {
    const field = settingOf(name)
    if (row.default !== undefined) assert.deepEqual(Object(resolved({ [name]: row.default }))[field], usual[field], name)
    // A tab listens nowhere, and its peers are on other machines.
    if (!row.combined && !['listen', 'http', 'trust'].includes(name)) assert.deepEqual(tab[field], usual[field], name)
  }
})

test('hosts get the inherited flags and no others', async () => {
  const given = Object.fromEntries(LOCAL.filter(([, row]) => row.inherited === true).map(([name, row]) => [name, sampleOf(row)]))
  const launcher = resolved({ ...given, engine: 'tfjs', hosts: 'localhost', relay: true, 'peer-name': 'launcher', 'data-dir': folder })
  const passed = (await taskOf(launcher, folder)).flags(undefined, false)
  for (const [name, { inherited }] of LOCAL) {
    if (inherited === true) assert.deepEqual(Object(resolved(passed))[settingOf(name)], Object(launcher)[settingOf(name)], name)
    // Hosts never have a dashboard.
    if (inherited === undefined && name !== 'no-http') assert.equal(passed[name], undefined, name)
  }
})

test('hosts keep the sizes of a rollout that were given', async () => {
  for (const [algo, set, isKept] of [
    ['ppo', 'n_steps=128', true],
    ['ppo', 'n_envs=8', true],
    ['ppo', 'gamma=0.9', false],
    ['apex', 'rolloutLength=4', false],
  ] as const) {
    const task = await taskOf(resolved({ algo, set: [set], hosts: 'localhost', 'data-dir': folder }), folder)
    assert.equal(resolved(task.flags(undefined, false)).chosen.includes('environments'), isKept, set)
  }
})

test('local flags are keywords of train', () => {
  const names = LOCAL.map(([name]) => name).filter((name) => name !== 'data-dir' && !NOT_IN_TRAIN.includes(name))
  const keywords = Object.fromEntries(names.map((name) => [snakeCase(name), name]))
  const { flags } = callOf({ env: 'CartPole-v1', set: [], threshold: null, dataDir: 'run', steps: null, join: null, keywords }, null)
  assert.deepEqual(
    names.map((name) => flags.settings[name]),
    names,
  )
})

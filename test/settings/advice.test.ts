/** Advice names settings as the interface that started the daemon takes them. */
import assert from 'node:assert/strict'
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, test } from 'node:test'
import { requireNamed } from '../../src/envs/identity/arguments/arguments.ts'
import { hinted } from '../../src/session/results/hints.ts'
import { callOf } from '../../src/session/train/request.ts'
import { SETTING_NAMES } from '../../src/settings/flags.ts'
import { admissionFlags } from '../../src/settings/machines/commands.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { assignedName, assignment, CALLER_VARIABLE, flag, flagsText } from '../../src/util/advice.ts'

afterEach(() => delete process.env[CALLER_VARIABLE])

function as<T>(caller: string, write: () => T): T {
  process.env[CALLER_VARIABLE] = caller
  return write()
}

const settingsOf = (flags: Record<string, unknown>) =>
  resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 })

const src = join(import.meta.dirname, '../../src')
/** The lines of code that a daemon runs for any caller. */
const lines = globSync('{daemon,engines,envs,launch,learn,peer,platform/node,policies,settings,store,swarm}/**/*.ts', { cwd: src })
  .flatMap((path) => readFileSync(join(src, path), 'utf8').split('\n'))
  .filter((line) => !/^\s*(\/?\*|\/\/)/.test(line))

test('a setting is written for the shell, for train and for a training loop', () => {
  const table: [() => string, ...string[]][] = [
    [() => flag('max-memory', '6GiB'), '--max-memory 6GiB', 'max_memory="6GiB"', 'flags=["--max-memory", "6GiB"]'],
    [() => flag('lan', true), '--lan', 'lan=True', 'lan=True'],
    [() => flag('trust', true), '--trust', 'trust=True', 'flags=["--trust"]'],
    [() => flag('swarm-key', 'FILE'), '--swarm-key FILE', 'swarm_key=FILE', 'swarm_key=FILE'],
    [() => flag('continue', true), '--continue', "the command line's --continue"],
    [() => assignment('env.fee', 0.1), '--set env.fee=0.1', 'env_kwargs={"fee": 0.1}'],
    [() => assignment('env.processes', 8), '--set env.processes=8', 'processes=8'],
    [() => assignedName('environments or rolloutLength'), 'environments or rolloutLength (--set)', 'n_envs or rollout_length'],
    [() => flagsText({ set: ['env.a=100.0'] }), '--set env.a=100.0', 'env_kwargs={"a": 100.0}'],
    [() => flagsText({ set: ['env.a=1.2.3'] }), '--set env.a=1.2.3', 'env_kwargs={"a": "1.2.3"}'],
    [() => flagsText({ set: ['env.a=true', 'env.b=x'] }), '--set env.a=true --set env.b=x', 'env_kwargs={"a": True, "b": "x"}'],
    [() => flagsText({ include: ['a', 'b'], lan: false }), '--include a --include b', 'include=["a", "b"]'],
  ]
  for (const [write, ...expected] of table)
    assert.deepEqual(
      ['shell', 'train', 'loop'].slice(0, expected.length).map((caller) => as(caller, write)),
      expected,
    )
})

test('a refusal reaches train in keywords', () => {
  assert.throws(() => as('train', () => settingsOf({ deterministic: true, actors: 2 })), { message: /deterministic=True needs actors=0/ })
})

test('what a joiner of a private swarm adds has the key', () => {
  const flags = admissionFlags(settingsOf({ lan: true, 'swarm-key': 'run/swarm.key' }))
  assert.equal(
    as('train', () => flagsText(flags)),
    'lan=True, swarm_key="run/swarm.key"',
  )
})

test('train takes every keyword that a message advises', () => {
  const named = lines.flatMap((line) => [...line.matchAll(/\b(flag|assignment)\('([\w-]+)'/g)])
  const advised = named
    .filter(([, kind, name]) => kind === 'assignment' || SETTING_NAMES.includes(name!))
    .flatMap(([, kind, name]) => /^(\w+)=$/.exec(as('train', () => (kind === 'flag' ? flag : assignment)(name!)))?.[1] ?? [])
  const keywords = Object.fromEntries(advised.filter((name) => name !== 'env' && name !== 'data_dir').map((name) => [name, 1]))
  assert.ok(Object.keys(keywords).length > 30)
  const request = { env: 'CartPole-v1', set: [], threshold: null, dataDir: 'run', steps: 1, join: null, keywords }
  assert.deepEqual(callOf(request, null).flags.faults, [])
})

test('no message spells a flag that Python has a keyword for, except in a command or for the shell alone', () => {
  const names = SETTING_NAMES.filter((name) => name !== 'resume' && name !== 'continue').join('|')
  const spelt = new RegExp(`(?:[ (]--(?:${names})(?![\\w-])|['\`]--(?:${names}) )`)
  assert.deepEqual(
    lines.filter((line) => spelt.test(line) && !/shell: |grapevine [a-z]+ (\S+ )?--/.test(line)),
    [],
  )
})

test('the file of a pickled environment is named where it is, or not as a file', async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'advice-'))
  context.after(() => rmSync(folder, { recursive: true }))
  const play = () => requireNamed({ id: 'gym:Arm-env-v0', version: './Arm-env.py 0123456789abcdef', options: {} }, {}, true)
  await assert.rejects(hinted(play, folder), { message: /--env FILE, where FILE is the path of Arm-env.py/ })
  mkdirSync(join(folder, 'environments/0123456789abcdef'), { recursive: true })
  writeFileSync(join(folder, 'environments/0123456789abcdef/Arm-env.py'), '')
  for (const path of [folder, join(folder, 'exports/1.safetensors')])
    await assert.rejects(hinted(play, path), { message: /--env \S+advice-\w+\/environments\/0123456789abcdef\/Arm-env.py/ })
})

/** Which instances a run creates beside those of training, and what they do to training's files. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { storedEnvironment } from '../../src/daemon/run-environment.ts'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { BUILT_LAUNCHER } from '../support/built.ts'
import { TestDaemon } from '../support/daemon.ts'
import { scratchFolder } from '../support/scratch.ts'

const LOCAL = ['--listen', '127.0.0.1:0', '--no-http', '--cores', '1']
const STEPS = 4_096

/** Each environment runs `begin` in its constructor, and then appends a line to the file `log` for each call. */
const ENVIRONMENTS = {
  'shop.mjs': (begin: string) => `import { execSync } from 'node:child_process'
import { appendFileSync, existsSync, writeFileSync } from 'node:fs'
export default class Shop {
  observationSpace = { kind: 'discrete', n: 2 }
  actionSpace = { kind: 'discrete', n: 2 }
  constructor({ log = 'log' }) { this.log = log; ${begin}; this.note('make') }
  note(call) { appendFileSync(this.log, call + '\\n') }
  reset() { this.t = 0; return { observation: 0 } }
  step(action) { this.note('step'); return { observation: 1, reward: action, terminated: ++this.t === 10, truncated: false } }
  close() { this.note('close') }
}`,
  // Python does not see what the C library writes.
  'shop.py': (begin: string) => `import ctypes, os, gymnasium as gym
libc = ctypes.CDLL(None)
class Shop(gym.Env):
    observation_space = action_space = gym.spaces.Discrete(2)
    def __init__(self, log="log"):
        self.file = libc.open(log.encode(), os.O_WRONLY | os.O_CREAT | os.O_APPEND | ${begin || 0}, 0o600)
        self.note(b"make\\n")
    def note(self, line):
        libc.write(self.file, line, len(line))
    def reset(self, *, seed=None, options=None):
        self.t = 0
        return 0, {}
    def step(self, action):
        self.note(b"step\\n")
        self.t += 1
        return 1, float(action), self.t == 10, False, {}
    def close(self):
        self.note(b"close\\n")
`,
}

type Name = keyof typeof ENVIRONMENTS

const skipOf = (name: Name) => name === 'shop.py' && (process.platform === 'win32' || withoutGymnasium())

function project(context: TestContext, name: Name, begin = '') {
  const cwd = scratchFolder()
  const dataDir = join(cwd, 'run')
  writeFileSync(join(cwd, name), ENVIRONMENTS[name](begin))
  const lines = (path = join(cwd, 'log')) => readFileSync(path, 'utf8').trimEnd().split('\n')
  return {
    cwd,
    dataDir,
    lines,
    steps: (path?: string) => lines(path).filter((line) => line === 'step').length,
    command: (...words: string[]) =>
      spawnSync(process.execPath, [BUILT_LAUNCHER, ...words, '--env', `./${name}`], { cwd, encoding: 'utf8' }),
    async train(more: readonly string[] = [], steps = STEPS) {
      const words = ['start', '--env', `./${name}`, '--until', `steps=${steps}`, ...more, ...LOCAL]
      const daemon = TestDaemon.spawn(context, words, { cwd, dataDir, env: { HOME: cwd } })
      assert.equal((await daemon.ended).code, 0, daemon.log.join('\n'))
      return {
        steps: daemon.all('stopped')[0]!.steps,
        isEvaluated: daemon.all('summary')[0]!.source === 'evaluation',
        warned: daemon.all('warning').filter(({ code }) => code === 'shared_file').length,
        hasSample: existsSync(join(dataDir, 'samples')),
      }
    },
  }
}

test('settings that are refused create no instance', (context) => {
  const { cwd, command } = project(context, 'shop.mjs')
  writeFileSync(join(cwd, 'list.yaml'), 'set:\n  n_envs: 1\n  env.gains: [1, 2]')
  for (const [words, fault] of [
    ['start --dry-run --set n_envs=1 --set env.serial=9007199254740993', /env\.serial has more digits/],
    ['start --dry-run --config list.yaml', /for env\.gains, not \[1,2\]/],
    ['start --dry-run --config missing.yaml', /Cannot read the settings/],
    ['start --dry-run --set n_env=1', /"n_env".* is not a hyperparameter of ppo/],
    ['simulate --set env.gains={1,2}', /env\.gains has a set/],
  ] as const) {
    const { status, stderr } = command(...words.split(' '))
    assert.match(stderr, fault)
    assert.deepEqual([status, stderr.trim().split('\n').length, existsSync(join(cwd, 'log'))], [2, 1, false], stderr)
  }
})

for (const awaited of [['reset', 'step', 'close'], ['step'], []])
  test(`a single instance follows one that is only reset, with the asynchronous methods [${awaited}]`, async (context) => {
    const { cwd, lines, train } = project(context, 'shop.mjs')
    const source = ENVIRONMENTS['shop.mjs']('').replace('this.t = 0', "this.t ?? this.note('reset'); this.t = 0")
    writeFileSync(
      join(cwd, 'shop.mjs'),
      awaited.reduce((text, name) => text.replace(` ${name}(`, ` async ${name}(`), source),
    )
    const { steps } = await train(['--set', 'n_envs=1'], 100)
    assert.equal(lines().join(' '), `make reset close make reset ${'step '.repeat(steps)}close`)
  })

test('a single instance shows the same files as several do', async (context) => {
  const { cwd, dataDir, train } = project(context, 'shop.mjs')
  const reading = "readFileSync('level' + Math.floor(50 * Math.random())); this.t = 0"
  writeFileSync(join(cwd, 'shop.mjs'), ENVIRONMENTS['shop.mjs']('').replace('existsSync', 'readFileSync').replace('this.t = 0', reading))
  for (let level = 0; level < 50; level++) writeFileSync(join(cwd, `level${level}`), `${level}`)
  const files = async (instances: number) => {
    rmSync(dataDir, { recursive: true, force: true })
    await train(['--set', `n_envs=${instances}`, '--eval-every', '0'], 100)
    return (await storedEnvironment(dataDir))!.environment.files
  }
  const ofOne = await files(1)
  assert.match(JSON.stringify(ofOne), /level\d/)
  assert.deepEqual(ofOne, await files(2))
})

test('the command that follows a changed environment keeps its single instance', async (context) => {
  const { cwd, dataDir, train, command } = project(context, 'shop.mjs')
  await train(['--set', 'n_envs=1'], 100)
  writeFileSync(join(cwd, 'shop.mjs'), ENVIRONMENTS['shop.mjs']('this.isChanged = true'))
  const advised = (...words: string[]) => command('start', '--data-dir', dataDir, ...words, ...LOCAL).stderr.match(/--set \S+/g)
  assert.deepEqual(advised('--resume'), ['--set n_envs=1'])
  assert.deepEqual(advised('--continue', '--set', 'num_envs=1'), ['--set num_envs=1'])
})

test('the fault of a single instance is named before training', (context) => {
  const { cwd, command } = project(context, 'shop.mjs')
  writeFileSync(join(cwd, 'shop.mjs'), ENVIRONMENTS['shop.mjs']('').replace('observation: 0', 'observation: 7'))
  const { status, stderr } = command('start', '--dry-run', '--set', 'n_envs=1')
  assert.equal(status, 2)
  assert.match(stderr, /cannot serve as an environment: .*7/)
})

for (const name of ['shop.mjs', 'shop.py'] as const)
  test(`a single instance of ${name} gets no instance beside or after that of training`, {
    skip: skipOf(name),
  }, async (context) => {
    const { cwd, dataDir, lines, train, command } = project(context, name)
    let before = 0
    for (const [more, until] of [
      [['--set', 'n_envs=1'], STEPS],
      [['--resume'], 2 * STEPS],
      [['--continue'], 3 * STEPS],
    ] as const) {
      const { steps, hasSample } = await train(more, until)
      const calls = lines().join(' ')
      assert.equal(calls, `make close make ${'step '.repeat(steps - before)}close`, more[0])
      assert.equal(hasSample, false)
      before = steps
      rmSync(join(cwd, 'log'))
    }
    assert.equal(command('export', dataDir, '--out', 'policy.safetensors').status, 0)
    assert.match(lines().join(' '), /^(make close ?)+$/)
    rmSync(join(cwd, 'log'))
    assert.equal(command('report', dataDir, '--out', 'report.html').status, 0)
    assert.equal(existsSync(join(cwd, 'log')), false)
  })

for (const [name, how, begin] of [
  ['shop.mjs', 'JavaScript', "writeFileSync(log, '')"],
  ['shop.mjs', 'a child process', "execSync('echo> ' + log)"],
  ['shop.py', 'native code', 'os.O_TRUNC'],
] as const)
  test(`a log that ${how} empties keeps all steps of training, and the run has a sample`, { skip: skipOf(name) }, async (context) => {
    const { train, steps, command, dataDir } = project(context, name, begin)
    const run = await train()
    assert.deepEqual(run, { steps: steps(), isEvaluated: false, warned: 1, hasSample: true })
    // Export needs an instance for the spaces.
    assert.match(command('export', dataDir, '--out', 'policy.safetensors').stderr, /first copied to/)
    const copies = readdirSync(join(dataDir, 'file-copies')).map((folder) => steps(join(dataDir, 'file-copies', folder, 'log')))
    assert.deepEqual(copies, [run.steps])
  })

test('the native log of a single instance is copied before an export empties it', { skip: skipOf('shop.py') }, async (context) => {
  const { train, command, dataDir } = project(context, 'shop.py', 'os.O_TRUNC')
  await train(['--set', 'n_envs=1'])
  await train(['--resume'], 2 * STEPS)
  assert.match(command('export', dataDir, '--out', 'policy.safetensors').stderr, /first copied to/)
})

test('a log that a module empties in a folder that nothing names is kept too', async (context) => {
  const elsewhere = scratchFolder()
  const begin = `this.log = Buffer.from('${Buffer.from(join(elsewhere, 'log')).toString('hex')}', 'hex').toString(); writeFileSync(this.log, '')`
  const { train, steps } = project(context, 'shop.mjs', begin)
  assert.deepEqual(await train(), { steps: steps(join(elsewhere, 'log')), isEvaluated: false, warned: 1, hasSample: true })
})

test('an open native log in a folder that nothing names is kept too', {
  skip: process.platform !== 'linux' || withoutGymnasium(),
}, async (context) => {
  const log = join(scratchFolder(), 'log')
  const { cwd, train, steps } = project(context, 'shop.py')
  const opening = `self.file = libc.creat(bytes.fromhex('${Buffer.from(log).toString('hex')}'), 0o600)`
  writeFileSync(join(cwd, 'shop.py'), ENVIRONMENTS['shop.py']('').replace(/self\.file = .*/, opening))
  const run = await train()
  // Each of the eight instances writes from the file's beginning.
  assert.deepEqual(run, { steps: 8 * steps(log), isEvaluated: false, warned: 1, hasSample: true })
})

test('evaluations that the user asked for run, after the log has been copied', async (context) => {
  const { train, steps, dataDir } = project(context, 'shop.mjs', "writeFileSync(log, '')")
  const { isEvaluated, warned } = await train(['--eval-every', '2048'])
  const [copy] = readdirSync(join(dataDir, 'file-copies'))
  assert.deepEqual([isEvaluated, warned, steps(join(dataDir, 'file-copies', copy!, 'log')) >= 2_048], [true, 1, true])
})

for (const [name, what, begin, more] of [
  ['shop.mjs', 'writes a header once, and appends', "existsSync(log) || writeFileSync(log, 'header\\n')", []],
  ['shop.mjs', 'writes the same settings file each time', "writeFileSync('settings.json', '{}')", []],
  ['shop.mjs', 'has a log for each role', "writeFileSync(log, '')", ['--set', 'env.log={role}.log']],
  ['shop.py', 'appends in native code', '', []],
  ['shop.py', 'has a native log for each role', 'os.O_TRUNC', ['--set', 'env.log={role}.log']],
] as const)
  test(`an environment that ${what} keeps its evaluations`, { skip: skipOf(name) }, async (context) => {
    const { isEvaluated, warned } = await project(context, name, begin).train(more)
    assert.deepEqual([isEvaluated, warned], [true, 0])
  })

/** An environment that calls `ended` after each episode of 300 steps, which is longer than the rehearsal plays. */
const late = (ended: string, step = 'step') => `import fs from 'node:fs'
import { execSync } from 'node:child_process'
let count = 0
export function make({ log = 'log' }) {
  let t = 0
  return {
    observationSpace: { kind: 'discrete', n: 2 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset() { t = 0; return { observation: 0 } },
    ${step}(action) { if (++t === 300) { ${ended}; count++ } return { observation: 0, reward: action, terminated: false, truncated: t === 300 } },
  }
}`

const LATE_LOG = "fs[count ? 'appendFileSync' : 'writeFileSync'](log, 'step\\n')"
/** Each of the eight instances ends three episodes. */
const [LATE_STEPS, LATE_EPISODES] = [8_192, 24]

function lateProject(context: TestContext, ended: string, step?: string) {
  const made = project(context, 'shop.mjs')
  writeFileSync(join(made.cwd, 'shop.mjs'), late(ended, step))
  return made
}

for (const [how, ended, step] of [
  ['is written', LATE_LOG, 'step'],
  ['is written by an asynchronous module', LATE_LOG, 'async step'],
  ['is written with its errors caught', `try { ${LATE_LOG} } catch {}`, 'step'],
  ['is removed', "count || fs.rmSync(log, { force: true }); fs.appendFileSync(log, 'step\\n')", 'step'],
  ['is rewritten with all its rows', "fs.writeFileSync(log, 'step\\n'.repeat(count + 1))", 'step'],
] as const)
  test(`a log that ${how} only after the rehearsal keeps all episodes of training`, async (context) => {
    const { train, steps } = lateProject(context, ended, step)
    const { isEvaluated, warned } = await train([], LATE_STEPS)
    assert.deepEqual([isEvaluated, warned, steps()], [false, 1, LATE_EPISODES])
  })

test('a late log is copied before evaluations that the user asked for', async (context) => {
  const { train, steps, dataDir, command } = lateProject(context, LATE_LOG)
  const { isEvaluated, warned } = await train(['--eval-every', String(LATE_STEPS)], LATE_STEPS)
  const copies = readdirSync(join(dataDir, 'file-copies')).map((folder) => steps(join(dataDir, 'file-copies', folder, 'log')))
  // The baselines may play before training has ended all its episodes.
  assert.deepEqual([isEvaluated, warned, copies.length, copies[0]! > 0], [true, 1, 1, true])
  const before = steps()
  const told = [...command('eval', dataDir, '--episodes', '2').stderr.matchAll(/first copied to (.*)\./g)]
  assert.deepEqual(
    told.map(([, copy]) => steps(copy)),
    [before],
  )
})

for (const [what, ended, more] of [
  ['has a late log for each role', LATE_LOG, ['--set', 'env.log={role}.log']],
  ['rewrites a status file', "fs.writeFileSync('status.json', JSON.stringify({ count }))", []],
  [
    'replaces a status file',
    "const draft = 'draft' + Math.random(); fs.writeFileSync(draft, '' + count); fs.renameSync(draft, 'status')",
    [],
  ],
  [
    'uses a scratch folder',
    "const own = fs.mkdtempSync('work'); fs.appendFileSync(own + '/a', 'a'); fs.rmSync(own, { recursive: true })",
    [],
  ],
  ['removes the output of a program', "const own = 'out' + Math.random(); execSync('echo 1 > ' + own); fs.unlinkSync(own)", []],
  ['takes a lock', "try { fs.writeFileSync('busy', 'x', { flag: 'wx' }); fs.unlinkSync('busy') } catch {}", []],
] as const)
  test(`an environment that ${what} keeps its evaluations`, async (context) => {
    const { train, dataDir } = lateProject(context, ended)
    const { isEvaluated, warned } = await train(more, LATE_STEPS)
    assert.deepEqual([isEvaluated, warned, existsSync(join(dataDir, 'file-copies'))], [true, 0, false])
  })

/** Each kind of write fails in turn. A command or call then ends with a saved policy or a failure that says so, and earlier files stay whole. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { readTensorMetadata } from '../../src/platform/node/bounded-file.ts'
import { folderStorage } from '../../src/platform/node/storage.ts'
import { bestName, listCheckpoints, loadCheckpoint } from '../../src/store/checkpoints.ts'
import { numberedName } from '../../src/store/numbered-files.ts'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { BUILT_LAUNCHER, NODE_COMPILE_CACHE } from '../support/built.ts'
import { scratchFolder } from '../support/scratch.ts'
import { ROOT } from '../support/tiers.ts'

const skip = process.platform === 'win32'
/** Enough for a best checkpoint. */
const STEPS = 4_096
const START = ['start', '--no-http', '--cores', '1', '--data-dir', 'run']
const grapevine = (...words: string[]) => [process.execPath, BUILT_LAUNCHER, ...words]

/** Runs a program in `home`, which also holds every place for a rescue. `mostKib` limits the size of files, and stands for a full disk. */
function run(home: string, words: readonly string[], mostKib?: number) {
  const limit = mostKib === undefined ? [] : ['bash', '-c', `ulimit -f ${mostKib} && exec "$@"`, 'bash']
  const [program, ...rest] = [...limit, ...words]
  const env = { ...process.env, NODE_COMPILE_CACHE, HOME: home, TMPDIR: home, PYTHONPATH: join(ROOT, 'src/python') }
  const { status, stdout, stderr } = spawnSync(program!, rest, { cwd: home, env, encoding: 'utf8' })
  return { status, stdout, text: stdout + stderr }
}

/** Each trains the run in `run` up to `steps`. The calls of `train` print the steps of their policy and of its summary. */
const TRAINERS: Readonly<Record<string, (steps: number) => string[]>> = {
  start: (steps) => grapevine(...START, '--continue', '--seed', '1', '--metrics', 'csv', '--until', `steps=${steps}`),
  'train in TypeScript': () => [
    process.execPath,
    '-e',
    `import(${JSON.stringify(join(BUILT_LAUNCHER, '../../index.js'))}).then(async ({ train }) => {
      const policy = await train('CartPole-v1', { steps: ${STEPS}, seed: 1, keep: 'last', dataDir: 'run', cores: 1, noHttp: true, metrics: 'csv' })
      console.log(JSON.stringify([policy.facts.steps, policy.summary.steps]))
    })`,
  ],
  'train in Python': () => [
    process.env.GRAPEVINE_PYTHON ?? 'python3',
    '-c',
    `import grapevine
policy = grapevine.train("CartPole-v1", ${STEPS}, seed=1, keep="last", data_dir="run", cores=1, no_http=True, metrics="csv", verbose=False)
print([policy.facts["steps"], policy.summary.steps])`,
  ],
}

/** The names at which a folder makes a write fail, given the run's digits and the name of its next checkpoint. */
const FAULTS: readonly [kind: string, blocked: (digits: string, next: string) => string[], end: 'saved' | 'rescued' | 'lost'][] = [
  ['the checkpoint', (_, next) => [`${next}.new`], 'rescued'],
  ['the best checkpoint', (digits) => [`${bestName(digits)}.new`], 'rescued'],
  ['the ledger', (digits) => [`ledgers/${digits}.json.new`], 'saved'],
  ['the record', (digits) => [1, 2].map((number) => `${numberedName('records', number, digits, 'jsonl')}.new`), 'saved'],
  ['metrics, snapshots and exports', () => [], 'saved'],
  ['every large file, in every place', () => [], 'lost'],
]

const trained = new Map<string, string>()

/** A new home folder in which `trainer` has trained once. */
function homeAfter(trainer: string): string {
  if (!trained.has(trainer)) {
    trained.set(trainer, scratchFolder())
    const { status, text } = run(trained.get(trainer)!, TRAINERS[trainer]!(STEPS))
    assert.equal(status, 0, text)
  }
  const home = scratchFolder()
  cpSync(join(trained.get(trainer)!, 'run'), join(home, 'run'), { recursive: true })
  return home
}

async function exportedSteps(home: string, ...flags: string[]): Promise<number> {
  const { status, text } = run(home, grapevine('export', 'run', '--out', 'policy.safetensors', ...flags))
  assert.equal(status, 0, text)
  return JSON.parse((await readTensorMetadata(join(home, 'policy.safetensors'))).policy!).steps
}

for (const [trainer, words] of Object.entries(TRAINERS)) {
  for (const [kind, blocked, end] of FAULTS) {
    test(`${trainer} cannot write ${kind}: ${end}`, { skip: skip || (trainer.endsWith('Python') && withoutGymnasium()) }, async () => {
      const home = homeAfter(trainer)
      const [folder, storage] = [join(home, 'run'), folderStorage(join(home, 'run'))]
      const [newest] = await listCheckpoints(storage)
      const earlier = await loadCheckpoint(storage, folder)
      const names = blocked(newest!.run, numberedName('checkpoints', newest!.number + 1, newest!.run, 'safetensors'))
      for (const name of names) mkdirSync(join(folder, name))
      for (const name of kind.startsWith('metrics') ? ['metrics', 'snapshots', 'exports'] : []) {
        rmSync(join(folder, name), { recursive: true, force: true })
        writeFileSync(join(folder, name), '')
      }
      const { status, stdout, text } = run(home, words(2 * STEPS), end === 'lost' ? 40 : undefined)

      assert.equal(status, end === 'lost' || (end === 'rescued' && trainer === 'start') ? 1 : 0, text)
      assert.deepEqual((await loadCheckpoint(storage, folder)).damaged, [])
      assert.equal(existsSync(join(folder, 'rescued')), end === 'rescued', text)
      if (end === 'lost') {
        assert.match(text, /No last checkpoint could be written, so the policy that this peer ended with is not saved/)
        assert.deepEqual((await loadCheckpoint(storage, folder)).state, earlier.state)
        return
      }
      const steps = await exportedSteps(home, '--of', 'self')
      assert.ok(steps >= 2 * STEPS, `${steps}`)
      if (trainer !== 'start') assert.deepEqual(JSON.parse(stdout), [steps, steps])
      if (end === 'saved') return
      assert.match(text, /is saved in \S+grapevine-rescued-\w+ instead/)
      assert.match(run(home, words(3 * STEPS)).text, /The last checkpoint of \S+ is in \S+, and cannot be copied back/)
      for (const name of names) rmSync(join(folder, name), { recursive: true })
      assert.equal(run(home, words(3 * STEPS)).status, 0)
      assert.ok(!existsSync(join(folder, 'rescued')))
      assert.ok((await loadCheckpoint(storage, folder)).facts.steps >= 3 * STEPS)
    })
  }
}

for (const [out, ...words] of [
  ['policy.safetensors', 'export', 'run', '--out'],
  ['policy.onnx', 'export', 'run', '--out'],
  ['model', 'export', 'run', '--format', 'tfjs', '--out'],
  ['report.html', 'report', 'run', '--out'],
] as const) {
  test(`${words[0]} cannot write ${out}: it says so, and the earlier one stays whole`, { skip }, () => {
    const home = homeAfter('start')
    mkdirSync(join(home, 'out'))
    const write = (mostKib?: number) => run(home, grapevine(...words, `out/${out}`), mostKib)
    const files = () =>
      readdirSync(join(home, 'out'), { recursive: true, withFileTypes: true }).map((one) => [
        one.name,
        one.isFile() && readFileSync(join(one.parentPath, one.name)),
      ])
    assert.equal(write().status, 0)
    const earlier = files()
    assert.equal(run(home, TRAINERS.start!(2 * STEPS)).status, 0)
    const { status, text } = write(8)
    assert.equal(status, 1)
    assert.match(text, /Cannot write \S+: EFBIG.*make room there/)
    assert.deepEqual(files(), earlier)
  })
}

test('the error for a rescued checkpoint has the commands that take it from where it is', { skip }, async () => {
  const home = homeAfter('start')
  const [newest] = await listCheckpoints(folderStorage(join(home, 'run')))
  mkdirSync(join(home, 'run', `${numberedName('checkpoints', newest!.number + 1, newest!.run, 'safetensors')}.new`))
  const events = run(home, [...TRAINERS.start!(2 * STEPS), '--json'])
    .stdout.trim()
    .split('\n')
  const { code, message } = events.map((line) => JSON.parse(line)).find(({ event }) => event === 'error')
  assert.equal(code, 'saved_elsewhere')
  rmSync(join(home, 'run'), { recursive: true })
  const [resuming, exporting] = [/start --resume.*/, /export \S+ --out.*/].map((command) => command.exec(message)![0].split(' '))
  assert.equal(run(home, grapevine(...exporting!)).status, 0)
  assert.match(run(home, grapevine(...resuming!, '--no-http', '--until', 'steps=1')).text, /resuming from step 8,192/)
})

test('a folder that has only a best checkpoint is exported, reported and resumed', { skip }, async () => {
  const home = homeAfter('start')
  const storage = folderStorage(join(home, 'run'))
  const before = await loadCheckpoint(storage, 'run')
  for (const { name } of await listCheckpoints(storage)) await storage.remove(name)
  assert.equal(await exportedSteps(home), before.facts.steps)
  for (const words of [
    ['report', 'run'],
    [...START, '--resume', '--until', 'steps=64'],
  ]) {
    const { status, text } = run(home, grapevine(...words))
    assert.equal(status, 0, text)
  }
  const { facts } = await loadCheckpoint(storage, 'run')
  assert.ok(facts.run === before.facts.run && facts.version >= before.facts.version)
})

test('a run that reaches its limit saves its replay buffer, and resumes with it', { skip }, () => {
  const home = scratchFolder()
  const start = (...flags: string[]) => run(home, grapevine(...START, '--eval-every', '0', ...flags))
  assert.equal(start('--env', 'Pendulum-v1', '--algo', 'sac', '--until', 'steps=64').status, 0)
  const { status, text } = start('--resume', '--until', 'steps=128')
  assert.equal(status, 0)
  assert.doesNotMatch(text, /replay buffer/)
})

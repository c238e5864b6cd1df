/** Instances never share a world: in training, and in the evaluation of what it saved. A step in another instance's world pays -1. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { loadPolicy, train } from '../../src/index.ts'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { scratchFolder } from '../support/scratch.ts'
import { running, simulator, until } from '../support/simulators.ts'

const skip = withoutGymnasium()
const LAUNCHER = join(import.meta.dirname, '../../src/cli/grapevine.cjs')
const PUCK = simulator('one_world.py')

function run(words: readonly string[], variables = {}) {
  const env = { ...process.env, ...variables }
  const { status, stdout, stderr } = spawnSync(process.execPath, [LAUNCHER, ...words], { encoding: 'utf8', env, timeout: 120_000 })
  return { status, stdout, said: stdout + stderr }
}

const start = (dataDir: string, ...flags: string[]) => ['start', '--no-http', '--cores', '1', '--data-dir', dataDir, ...flags]

/** Trains and exports. Returns the stored answer, and the mean returns of training and of the export. */
async function outcome(env: string, ...sets: string[]) {
  const [dataDir, file] = [scratchFolder(), join(scratchFolder(), 'puck.safetensors')]
  const given = ['--env', env, ...sets.flatMap((set) => ['--set', set])]
  const trained = run(start(dataDir, ...given, '--until', 'steps=1000'))
  assert.equal(trained.status, 0, trained.said)
  assert.equal(run(['export', dataDir, '--out', file, ...given]).status, 0)
  const { returns } = JSON.parse(run(['eval', file, '--episodes', '16', '--json', ...given]).stdout)
  const { environment, returnMean } = (await loadPolicy(file)).facts
  return [environment.sharing, returnMean, Math.min(...returns)].map((value) => (value === 0 ? 0 : value))
}

for (const [kind, sharing] of [
  ['plain', 'shared'],
  ['noisy', 'unproven'],
  ['hangs', 'shared'],
  ['exits', 'shared'],
  ['cache', 'independent'],
  ['global', 'independent'],
  ['early', 'independent'],
])
  test(`Python: the instances of the kind ${kind} are ${sharing}`, { skip }, async () => {
    assert.deepEqual(await outcome(PUCK, `env.kind=${kind}`), [sharing, 0, 0])
  })

/** The same puck in JavaScript. `holder` is where its position lies. */
function puckModule(holder: string, begin: string, modifier = ''): string {
  const file = join(scratchFolder(), 'puck.mjs')
  const source = `const world = {}
    export default class {
      observationSpace = { kind: 'box', shape: [1], low: -9, high: 9 }
      actionSpace = { kind: 'discrete', n: 2 }
      ${modifier} reset({ seed } = {}) {
        this.seed = seed ?? this.seed + 1000
        this.steps = 0
        return { observation: [(this.left = ${holder}.x = ${begin})] }
      }
      step(action) {
        const reward = ${holder}.x === this.left ? 0 : -1
        return { observation: [(this.left = ${holder}.x += action / 5 - 0.1)], reward, terminated: ++this.steps === 10, truncated: false }
      }
    }`
  writeFileSync(file, source)
  return file
}

for (const [holder, begin, sharing, modifier = ''] of [
  ['world', 'Math.sin(this.seed)', 'shared'],
  ['world', 'Math.random()', 'shared'],
  ['this', 'Math.random()', 'independent'],
  ['this', 'Math.random()', 'independent', 'async'],
  ['world', 'Math.random()', 'shared', 'async'],
])
  test(`JavaScript: a position in ${holder} that ${modifier} reset sets to ${begin} is ${sharing}`, async () => {
    assert.deepEqual(await outcome(puckModule(holder!, begin!, modifier)), [sharing, 0, 0])
  })

test('shared state is refused where the instances cannot be kept apart', async () => {
  const file = puckModule('world', 'Math.sin(this.seed)')
  const { status, said } = run(start(scratchFolder(), '--env', file, '--actors', '0', '--until', 'steps=100'))
  assert.equal(status, 2, said)
  assert.match(said, /share state.*leave out --actors/)
  const options = { steps: 100, cores: 1, verbose: false }
  const { default: Puck } = await import(file)
  await assert.rejects(train(Puck, { ...options, dataDir: scratchFolder() }), {
    code: 'shared_state',
    message: /give the environment's file/,
  })
  assert.equal((await train(Puck, { ...options, nEnvs: 1, dataDir: scratchFolder() })).facts.returnMean, 0)
})

test('simulated peers with one instance each do not share its world', () => {
  const given = ['--env', puckModule('world', 'Math.sin(this.seed)'), '--set', 'n_envs=1', '--set', 'n_steps=64']
  const { status, stdout, said } = run(['simulate', ...given, '--nodes', '2', '--rounds', '4', '--json'])
  assert.equal(status, 0, said)
  assert.deepEqual(JSON.parse(stdout.trim().split('\n').at(-1)!).returns, [0, 0])
})

test('Ctrl-C ends a start whose Python constructor never returns', { skip }, async (context) => {
  const log = join(scratchFolder(), 'imports')
  const words = start(scratchFolder(), '--env', PUCK, '--set', 'env.kind=stuck', '--set', 'env.startTimeoutMs=170000')
  const child = spawn(process.execPath, [LAUNCHER, ...words], { env: { ...process.env, IMPORTS_LOG: log }, stdio: 'ignore' })
  context.after(() => child.kill('SIGKILL'))
  await until(() => existsSync(log) && readFileSync(log, 'utf8') !== '')
  child.kill('SIGINT')
  await until(() => child.exitCode === 0 && running([Number.parseInt(readFileSync(log, 'utf8'), 10)]).length === 0)
})

test('a start imports the environment in three processes before it trains, and its check in five', { skip }, () => {
  const imports = (...words: string[]) => {
    const log = join(scratchFolder(), 'imports')
    const { status, said } = run([...words, PUCK, '--set', 'env.kind=cache'], { IMPORTS_LOG: log })
    assert.equal(status, 0, said)
    return readFileSync(log, 'utf8').trim().split('\n').length
  }
  assert.equal(imports(...start(scratchFolder(), '--until', 'steps=1', '--eval-every', '0'), '--env'), 3)
  assert.equal(imports('envs', '--check'), 5)
})

/**
 * Every interface of the built package beside its plain peer, on a small and a ten times larger input, with the worst ratio first.
 *
 *   npm run bench -- interfaces [--only PATTERN] [--folder FOLDER]
 *
 * `--only` chooses rows by a regular expression, and `--folder` keeps the trained policies for the next call. The times are wall times, so
 * it needs idle cores, and a python3 with test/python/requirements.txt.
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import type * as Library from '../../src/index.ts'
import { scratchFolder } from '../../test/support/scratch.ts'
import { secondsInChromium } from './interfaces/chromium.ts'
import { Largest } from './interfaces/largest.ts'
import { type Call, type Row, rowOf } from './interfaces/rows.ts'
import { useBuiltPackage } from './python/package.ts'
import { markdownTable } from './runner/report.ts'

interface Bench {
  /** The package's `grapevine` script. */
  readonly launcher: string
  /** Where the programs run. */
  readonly folder: string
  readonly only: RegExp
  readonly rows: Row[]
  add(name: string, ours: Call, peer: string, theirs: Call | number): Promise<void>
}

const pixels = (height: number, width: number) => Uint8Array.from({ length: height * width * 3 }, (_, i) => (i * 31) % 256)
const OBSERVATIONS = {
  vector: new Float32Array(13).fill(0.3),
  Dict: { goal: new Float32Array(3), load: new Float32Array(10), mode: 2 },
  image: pixels(60, 80),
  GRU: new Float32Array(13).fill(0.3),
  'camera of 72 x 96': { camera: pixels(72, 96), joints: new Float32Array(8) },
  'camera of 240 x 320': { camera: pixels(240, 320), joints: new Float32Array(8) },
}

const PYTHON = join(import.meta.dirname, 'interfaces/calls.py')

export async function main(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { only: { type: 'string', default: '' }, folder: { type: 'string' } } })
  const launcher = await useBuiltPackage()
  const folder = resolve(values.folder ?? scratchFolder())
  mkdirSync(folder, { recursive: true })
  cpSync(join(import.meta.dirname, 'interfaces/largest.ts'), join(folder, 'largest.mts'))
  const only = new RegExp(values.only)
  // TypeScript's calls are set beside some of the peers that Python times.
  const printed = execFileSync('python3', [PYTHON, `${values.only}|predict.* 1 row|load_policy`], { cwd: folder, encoding: 'utf8' })
  const rows: Row[] = printed.split('\n').flatMap((line) => (line.startsWith('{"name"') ? JSON.parse(line) : []))
  const add: Bench['add'] = async (name, ...sides) => void (only.test(name) && rows.push(await rowOf(name, ...sides)))
  for (const part of [library, browser, host, commands, controls]) await part({ launcher, folder, only, rows, add })
  const ratio = ({ ours, theirs }: Row) => ours / theirs
  const cells = rows
    .filter(({ name }) => only.test(name))
    .sort((a, b) => ratio(b) - ratio(a))
    .map((row) => [row.name, shown(row.ours), row.peer, shown(row.theirs), String(Number(ratio(row).toPrecision(2))), row.note])
  console.log(markdownTable(['call', 'time', 'plain peer', 'its time', 'ratio', 'results'], cells))
}

function shown(seconds: number): string {
  const [scale, unit] = seconds < 1e-3 ? [1e6, 'µs'] : seconds < 1 ? [1e3, 'ms'] : [1, 's']
  return `${Number((seconds * scale).toPrecision(2))} ${unit}`
}

async function library({ launcher, folder, rows, add, only }: Bench): Promise<void> {
  const imported = (name: string) => import(pathToFileURL(join(dirname(launcher), `../${name}.js`)).href)
  const [whole, small]: (typeof Library)[] = [await imported('index'), await imported('policy-node')]
  const ofPeer = (name: string) => rows.find((row) => row.name === name)?.theirs ?? Number.NaN
  for (const [kind, observation] of Object.entries(OBSERVATIONS)) {
    for (const [from, { loadPolicy }] of [['grapevine-rl', whole!] as const, ['grapevine-rl/policy', small!] as const]) {
      const load = () => loadPolicy(join(folder, `${kind}.safetensors`))
      await add(`loadPolicy of ${from}, ${kind}`, load, 'onnxruntime', ofPeer(`Python load_policy, ${kind}`))
      const policy = await load()
      const act = () => void policy.act(observation as never, { deterministic: true })
      await add(`act of ${from}, ${kind}`, act, 'onnxruntime', ofPeer(`Python predict, ${kind}, 1 row`))
    }
  }
  const { train, simulate } = whole!
  const trained = (steps: number) => train(join(folder, 'largest.mts'), { steps, seed: 1, verbose: false, dataDir: scratchFolder() })
  for (const steps of [2_048, 20_480]) {
    const size = `${steps.toLocaleString('en-US')} steps`
    const sb3 = ofPeer(`Python train, vector, ${size}`)
    await add(`TypeScript train, ${size}`, async () => (await trained(steps)).summary.mean, 'Stable-Baselines3', sb3)
  }
  for (const episodes of [100, 1_000]) {
    const name = `TypeScript evaluate, ${episodes.toLocaleString('en-US')} episodes`
    if (!only.test(name)) continue
    const policy = await trained(4_096)
    const loop = () => meanReturn((observation) => policy.act(observation, { deterministic: true }) as number, episodes)
    await add(name, async () => (await policy.evaluate({ episodes, seed: 1 })).mean, 'a loop with act', loop)
  }
  for (const nodes of [4, 40]) {
    const simulated = (peers: number) => async () =>
      (await (await simulate({ env: Largest, nodes: peers, totalSteps: 2_048 * nodes, seed: 1 })).policy.evaluate({ episodes: 10 })).mean
    await add(`simulate, ${nodes} peers`, simulated(nodes), 'one peer with all steps', simulated(1))
  }
}

async function browser({ launcher, folder, rows, only }: Bench): Promise<void> {
  for (const [kind, observation] of Object.entries(OBSERVATIONS)) {
    const name = `act in Chromium, ${kind}`
    if (!/image|camera/.test(kind) || !only.test(name)) continue
    const ours = await secondsInChromium(join(dirname(launcher), '..'), join(folder, `${kind}.safetensors`), observation)
    rows.push({
      name,
      ours,
      peer: 'onnxruntime',
      theirs: rows.find((row) => row.name === `Python predict, ${kind}, 1 row`)!.theirs,
      note: '',
    })
  }
}

/** A step of a Python environment from TypeScript, which goes through the host of all environments. */
async function host({ launcher, add, only }: Bench): Promise<void> {
  const { makeVectorEnv }: typeof Library = await import(pathToFileURL(join(dirname(launcher), '../index.js')).href)
  for (const count of [1, 8, 256]) {
    const name = `a step of Python's CartPole from TypeScript, a vector of ${count}`
    if (!only.test(name)) continue
    const made = `v = gymnasium.make_vec("CartPole-v1", ${count}, "sync"); v.reset(); a = v.action_space.sample() * 0`
    const timed = `import gymnasium, timeit; ${made}; print(min(timeit.repeat(lambda: v.step(a), number=200, repeat=3)) / 200)`
    const theirs = Number(execFileSync('python3', ['-c', timed], { encoding: 'utf8' }))
    const [vector, actions] = [makeVectorEnv('gym:CartPole-v1', count), new Int32Array(count)]
    const buffers = allocateBuffers(vector)
    vector.reset(1, buffers.observations)
    await add(name, () => void vector.step(actions, buffers), 'SyncVectorEnv', theirs)
    vector.close()
  }
}

function meanReturn(act: (observation: Float32Array) => number, episodes: number): number {
  const env = new Largest()
  let sum = 0
  for (let seed = 1; seed <= episodes; seed++) {
    for (let now = { ...env.reset({ seed }), reward: 0, terminated: false }; !now.terminated; sum += now.reward)
      now = env.step(act(now.observation))
  }
  return sum / episodes
}

const run = (cwd: string, program: string, ...words: string[]) => void execFileSync(program, words, { cwd, stdio: 'pipe' })
const bareNode = () => run('.', process.execPath, '-e', '0')
const START = 'start --env ./largest.mts --cores 1 --no-http --seed 1'

async function commands({ launcher, folder, add }: Bench): Promise<void> {
  const typed = (line: string) => () => run(folder, process.execPath, launcher, ...line.replace('NEW', scratchFolder()).split(' '))
  for (const steps of ['20k', '200k']) {
    if (!existsSync(join(folder, steps))) typed(`${START} --until steps=${steps} --data-dir ${steps}`)()
    const own = `${steps} --env ./largest.mts`
    const lines = [`runs ${steps}`, `eval ${own}`, `export ${own} --out NEW/p.onnx`, `report ${own} --out NEW/r.html`]
    for (const line of lines) await add(`${line.split(' ')[0]}, a run of ${steps} steps`, typed(line), 'node -e 0', bareNode)
  }
  for (const line of ['--help', 'envs', 'completion bash', 'keygen NEW/key'])
    await add(line.replace(' NEW/key', ''), typed(line), 'node -e 0', bareNode)
  const kinds = join(dirname(PYTHON), 'kinds.py')
  process.env.PYTHONPATH += `:${dirname(kinds)}`
  for (const name of ['Vector', 'Image']) {
    run(folder, 'python3', '-c', `open("${name}.py", "w").write("import kinds\\nclass Own(kinds.${name}): pass\\n")`)
    const check = `import ${name}, gymnasium.utils.env_checker as checker; checker.check_env(${name}.Own())`
    const plain = () => run(folder, 'python3', '-c', check)
    await add(`envs --check, ${name.toLowerCase()}`, typed(`envs --check ./${name}.py`), 'check_env', plain)
    const first = `start --env ./${name}.py --no-http --until steps=1 --eval-every 0 --data-dir NEW`
    await add(`start with its rehearsal, ${name.toLowerCase()}, one rollout`, typed(first), 'check_env', plain)
  }
  for (const steps of ['2k', '20k']) {
    const compare = typed(`compare --env ./largest.mts --peers 1 --seeds 3 --jobs 1 --until steps=${steps} --results NEW/c.jsonl`)
    const starts = () => [1, 2, 3].forEach(typed(`${START} --eval-every 0 --until steps=${steps} --data-dir NEW`))
    await add(`compare, three runs of ${steps} steps`, compare, 'three starts', starts)
  }
}

/** The commands that talk to a running peer, which is paced so that it leaves the cores idle. */
async function controls({ launcher, folder, add, only }: Bench): Promise<void> {
  const names = ['status', 'peers', 'invite', 'pause', 'resume'].filter((name) => only.test(name))
  if (names.length === 0) return
  const dataDir = scratchFolder()
  const words = [launcher, ...START.split(' '), '--set', 'maxStepsPerSecond=200', '--data-dir', dataDir]
  const peer = spawn(process.execPath, words, { cwd: folder, stdio: ['ignore', 'pipe', 'ignore'] })
  try {
    await once(peer.stdout, 'data')
    peer.stdout.resume()
    for (const name of names)
      await add(name, () => run(folder, process.execPath, launcher, name, '--data-dir', dataDir), 'node -e 0', bareNode)
  } finally {
    peer.kill('SIGINT')
    await once(peer, 'exit')
  }
}

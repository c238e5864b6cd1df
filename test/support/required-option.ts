/**
 * The table that crosses environments whose constructor requires an option with every way to use one. Each environment logs the option of
 * every construction, so a way fails even if Grapevine swallows the error of an instance that lacked it.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { pathToFileURL } from 'node:url'
import { BUILD, BUILT_LAUNCHER, NODE_COMPILE_CACHE } from './built.ts'
import { TestDaemon } from './daemon.ts'
import { freePort } from './free-port.ts'
import { FakeHosts } from './hosts.ts'

/** Generous, because the machines that run this are slow and busy. */
const DEADLINE_MS = 180_000
const SIZE = ['--set', 'env.size=3']
const LIGHT = ['--cores', '1', '--no-http']
const BRIEF = ['--until', 'steps=100']

const sized = (log: string, wait: string) => `import { appendFileSync } from 'node:fs'
class Sized {
  actionSpace = { kind: 'discrete', n: 2 }
  constructor({ size }) {
    appendFileSync(${JSON.stringify(log)}, size + '\\n')
    if (size === undefined) throw new Error('size is required')
    this.observationSpace = { kind: 'discrete', n: size }
  }
  ${wait} reset() { return { observation: 0 } }
  ${wait} step(action) { return { observation: 1, reward: action, terminated: true, truncated: false } }
}
`

const KINDS = {
  class: { file: './sized.mjs', text: (log: string) => `${sized(log, '')}export default Sized\n` },
  'asynchronous make': {
    file: './sized.mts',
    text: (log: string) => `${sized(log, 'async')}export const make = async (options: { size: number }) => new Sized(options)\n`,
  },
  Python: {
    file: './sized.py',
    text: (log: string) => `import gymnasium as gym
class Sized(gym.Env):
    action_space = gym.spaces.Discrete(2)
    def __init__(self, size=None):
        with open(${JSON.stringify(log)}, "a") as file:
            print(size, file=file)
        if size is None:
            raise TypeError("size is required")
        self.observation_space = gym.spaces.Discrete(size)
    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        return 0, {}
    def step(self, action):
        return 1, float(action), True, False, {}
`,
  },
}

export type Kind = keyof typeof KINDS

/** A folder with the environment, and a run of it in `./run`. */
class Project {
  readonly hosts: FakeHosts
  readonly file: string
  readonly env: readonly string[]
  /** What a joiner types. The arguments of a custom Python environment are never taken from another peer. */
  readonly joining: readonly string[]
  readonly isPython: boolean
  readonly #context: TestContext
  readonly #cwd: string
  readonly #variables: NodeJS.ProcessEnv
  #creator: TestDaemon | null = null

  constructor(context: TestContext, kind: Kind) {
    this.#context = context
    this.hosts = new FakeHosts(context)
    this.#cwd = join(this.hosts.root, 'project')
    this.#variables = { HOME: this.hosts.add('here'), GRAPEVINE_SSH: this.hosts.ssh, NODE_COMPILE_CACHE }
    this.file = KINDS[kind].file
    this.isPython = kind === 'Python'
    this.env = ['--env', this.file]
    this.joining = this.isPython ? [...this.env, ...SIZE] : this.env
    mkdirSync(this.#cwd)
    writeFileSync(join(this.#cwd, this.file), KINDS[kind].text(join(this.hosts.root, 'made')))
  }

  /** The sizes with which instances were created since the last call. */
  takeSizes(): string[] {
    const log = join(this.hosts.root, 'made')
    const text = readFileSync(log, { encoding: 'utf8', flag: 'a+' })
    writeFileSync(log, '')
    return [...new Set(text.split('\n').slice(0, -1))].sort()
  }

  spawn(folder: string, ...args: readonly string[]): TestDaemon {
    const how = { dataDir: join(this.#cwd, folder), cwd: this.#cwd, env: this.#variables, stepsPerSecond: 200 }
    return TestDaemon.spawn(this.#context, [...args, ...LIGHT], how)
  }

  async ends(folder: string, ...args: readonly string[]): Promise<void> {
    const daemon = this.spawn(folder, ...args, ...BRIEF)
    await daemon.event('stopped', DEADLINE_MS)
    assert.equal((await daemon.ended).code, 0, daemon.log.join('\n'))
  }

  /** Starts the run in `./run` unless it is running, and returns its address. */
  async address(): Promise<string> {
    this.#creator ??= this.spawn('run', 'start', ...this.env, ...SIZE)
    return (await this.#creator.event('listening', DEADLINE_MS)).addresses[0]!
  }

  /** Leaves a stopped run in `./run`. */
  async stored(): Promise<void> {
    await this.address()
    await this.#creator!.status(DEADLINE_MS, ({ steps }) => steps > 0)
    await this.#creator!.terminate()
  }

  async launches(folder: string, ...args: readonly string[]): Promise<void> {
    const launcher = this.spawn(folder, 'start', '--listen', '127.0.0.1:0', '--hosts', 'a,localhost', ...args)
    for (const name of ['a', 'localhost']) {
      const told = await launcher.event('host', DEADLINE_MS, ({ host, state }) => host === name && /running|failed/.test(state))
      assert.equal(told.state, 'running', told.message)
    }
    launcher.signal('SIGINT')
    await launcher.ended
  }

  node(...words: readonly string[]): Promise<{ readonly code: unknown; readonly text: string }> {
    const how = { cwd: this.#cwd, env: { ...process.env, ...this.#variables }, timeout: DEADLINE_MS }
    return new Promise((resolve) => {
      execFile(process.execPath, words, how, (error, out, err) => resolve({ code: error === null ? 0 : error.code, text: out + err }))
    })
  }

  async command(...args: readonly string[]): Promise<string> {
    const { code, text } = await this.node(BUILT_LAUNCHER, ...args)
    assert.equal(code, 0, text)
    return text
  }

  async program(code: string): Promise<void> {
    const imports = `import { createPeer, loadPolicy, train } from '${pathToFileURL(join(BUILD, 'lib/index.js'))}'`
    writeFileSync(join(this.#cwd, 'main.mjs'), `${imports}\nconst env = '${this.file}'\n${code}`)
    const ended = await this.node('main.mjs')
    assert.equal(ended.code, 0, ended.text)
  }
}

const peerProgram = (options: string) => `const peer = createPeer({ env, cores: 1, ${options} })\nawait peer.start()\nawait peer.stop()`

/** The ways that need the run in `./run` to be running. */
const BESIDE_RUN = {
  'join by address': async (at) => at.ends('b', 'join', await at.address(), ...at.joining),
  'join by invite token': async (at) => {
    const [token] = /grapevine:A\S+/.exec(await at.command('invite', '--data-dir', 'run'))!
    await at.ends('c', 'join', token, ...at.joining)
  },
  'join that repeats the option': async (at) => at.ends('d', 'join', await at.address(), ...at.env, ...SIZE),
  'join with another value': async (at) => {
    const { code, text } = await at.node(BUILT_LAUNCHER, 'join', await at.address(), ...at.env, '--set', 'env.size=4', ...LIGHT)
    assert.deepEqual([code, /size.* 3 .*4|size.* 4 .*3/.test(text)], [3, true], text)
  },
  'join without the option': async (at) => {
    const { code, text } = await at.node(BUILT_LAUNCHER, 'join', await at.address(), ...at.env, ...LIGHT, ...BRIEF)
    assert.deepEqual([code, /size of \S+ must be given here.*env\.size=3/.test(text)], at.isPython ? [3, true] : [0, false], text)
  },
  'join with an evaluation environment': async (at) => at.ends('e', 'join', await at.address(), ...at.joining, '--set', 'evalEnv.size=3'),
  'join by createPeer': async (at) =>
    at.program(peerProgram(`join: ['${await at.address()}'], dataDir: 'f', ${at.isPython ? "set: { 'env.size': 3 }" : ''}`)),
  'join by train': async (at) =>
    at.program(`await train(env, { join: '${await at.address()}', envKwargs: { size: 3 }, steps: 100, cores: 1 })`),
} satisfies Ways

/** The other ways. The run in `./run` has stopped. */
const AFTER_RUN = {
  '--resume': (at) => at.ends('run', 'start', '--resume', ...at.env),
  '--resume that repeats the option': (at) => at.ends('run', 'start', '--resume', ...at.env, ...SIZE),
  '--continue': (at) => at.ends('run', 'start', '--continue', ...at.env),
  'resume by createPeer': (at) => at.program(peerProgram("resume: true, dataDir: 'run'")),
  'continue by createPeer': (at) => at.program(peerProgram("continue: true, dataDir: 'run'")),
  '--init-from': (at) => at.ends('g', 'start', ...at.env, ...SIZE, '--init-from', 'run'),
  '--eval-env': async (at) => {
    const evaluated = ['--eval-env', at.file, '--set', 'evalEnv.size=3', '--eval-every', '50']
    await at.ends('h', 'start', ...at.env, ...SIZE, ...evaluated)
    await at.ends('h', 'start', '--resume', ...at.env)
  },
  eval: (at) => at.command('eval', 'run', ...at.env, '--episodes', '2'),
  export: async (at) => {
    await at.command('export', 'run', ...at.env, '--out', 'policy.safetensors')
    await at.command('eval', 'policy.safetensors', ...at.joining, '--episodes', '2')
    await at.program("const policy = await loadPolicy('policy.safetensors')\npolicy.act(0)")
  },
  report: (at) => at.command('report', 'run', ...at.env),
  'envs --check': (at) => at.command('envs', '--check', at.file, ...SIZE),
  compare: (at) => at.command('compare', ...at.env, ...SIZE, '--peers', '1', '--seeds', '1', '--until', 'steps=200'),
  simulate: (at) => at.command('simulate', ...at.env, ...SIZE, '--nodes', '2', '--rounds', '1'),
  train: (at) =>
    at.program(`const options = { steps: 100, cores: 1, dataDir: 'i' }
      await (await train(env, { ...options, envKwargs: { size: 3 } })).evaluate({ episodes: 2 })
      await (await train(env, options)).evaluate({ episodes: 2 })
      await loadPolicy('i')`),
  '--rendezvous': async (at) => {
    const words = ['start', ...at.env, ...SIZE, '--rendezvous', `127.0.0.1:${await freePort()}`]
    const ranks = [at.spawn('j', ...words), at.spawn('k', ...words)]
    const [one, other] = await Promise.all(ranks.map((rank) => rank.event('listening', DEADLINE_MS)))
    assert.equal(one!.run, other!.run)
    await Promise.all(ranks.map((rank) => rank.terminate()))
  },
  '--hosts': (at) => at.launches('l', ...at.env, ...SIZE),
  '--resume with --hosts': (at) => at.launches('run', '--resume', ...at.env),
} satisfies Ways

type Ways = Readonly<Record<string, (at: Project) => Promise<unknown>>>
type Way = keyof typeof BESIDE_RUN | keyof typeof AFTER_RUN

/** The ways that the e2e tier tests with a class. */
export const MAIN_WAYS: readonly Way[] = ['join by address', '--resume', '--resume with --hosts']

/** Runs the ways that `isWanted` accepts as subtests. */
export async function crossWays(context: TestContext, kind: Kind, isWanted: (way: Way) => boolean): Promise<void> {
  const project = new Project(context, kind)
  project.hosts.add('a')
  const cross = async (ways: Ways) => {
    for (const [name, way] of Object.entries(ways).filter(([name]) => isWanted(name as Way))) {
      await context.test(name, async () => {
        await way(project)
        assert.deepEqual(
          project.takeSizes().filter((size) => size !== '3'),
          [],
        )
      })
    }
  }
  await project.address()
  assert.deepEqual(project.takeSizes(), ['3'])
  await cross(BESIDE_RUN)
  await project.stored()
  await cross(AFTER_RUN)
}

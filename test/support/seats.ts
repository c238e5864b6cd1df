/** Environments whose instances each occupy a seat, as they would a port or a folder, and log every seat that they take or find taken. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { TestDaemon } from './daemon.ts'
import { FakeHosts } from './hosts.ts'

/** Generous, because the machines that run this are slow and busy. */
export const DEADLINE_MS = 180_000

const MODULE = `import { appendFileSync, mkdirSync, rmdirSync } from 'node:fs'
export default class Seat {
  actionSpace = { kind: 'discrete', n: 2 }
  observationSpace = { kind: 'discrete', n: 2 }
  constructor({ seat, folder }) {
    this.folder = folder
    if (seat === undefined) return
    if (seat >= Number(process.env.SEATS)) throw new Error('there is no such seat')
    try {
      mkdirSync(ROOT + '/seat-' + seat)
    } catch (error) {
      appendFileSync(ROOT + '/log', 'taken\\n')
      throw error
    }
    appendFileSync(ROOT + '/log', seat + '\\n')
    this.close = () => rmdirSync(ROOT + '/seat-' + seat)
  }
  reset() { return { observation: 0 } }
  step(action) { return { observation: 1, reward: action, terminated: true, truncated: false } }
}
`

const PYTHON = `import os, gymnasium as gym
class Seat(gym.Env):
    observation_space = action_space = gym.spaces.Discrete(2)
    def __init__(self, seat):
        self.path = f"{ROOT}/seat-{seat}"
        with open(ROOT + "/log", "a") as log:
            print("taken" if os.path.exists(self.path) else seat, file=log)
        os.mkdir(self.path)
    def close(self):
        os.rmdir(self.path)
    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        return 0, {}
    def step(self, action):
        return 1, float(action), True, False, {}
`

/** A folder with `./seat.mjs` and `./seat.py`. */
export class Seats {
  readonly hosts: FakeHosts
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
  readonly #context: TestContext

  constructor(context: TestContext) {
    this.#context = context
    this.hosts = new FakeHosts(context)
    this.cwd = join(this.hosts.root, 'project')
    this.env = { HOME: this.hosts.add('here'), GRAPEVINE_SSH: this.hosts.ssh }
    const root = JSON.stringify(this.hosts.root)
    mkdirSync(this.cwd)
    writeFileSync(join(this.cwd, 'seat.mjs'), `const ROOT = ${root}\n${MODULE}`)
    writeFileSync(join(this.cwd, 'seat.py'), `ROOT = ${root}\n${PYTHON}`)
  }

  spawn(folder: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): TestDaemon {
    const how = { dataDir: join(this.cwd, folder), cwd: this.cwd, env: { ...this.env, ...env }, stepsPerSecond: 200 }
    return TestDaemon.spawn(this.#context, [...args, '--cores', '1', '--no-http'], how)
  }

  /** The hundreds of the seats that were taken since the last call, and `taken` if an instance found its seat occupied. */
  takeLog(): string[] {
    const log = join(this.hosts.root, 'log')
    const lines = readFileSync(log, 'utf8').split('\n').slice(0, -1)
    writeFileSync(log, '')
    return [...new Set(lines.map((line) => line.replace(/\d\d$/, '00')))].sort()
  }
}

/** Waits until the peer trains, and returns the number from which it says that it counts, or null if it says nothing. */
export async function toldFirst(peer: TestDaemon): Promise<string | null> {
  await peer.event('listening', DEADLINE_MS)
  const told = peer.all('warning').filter(({ code }) => code === 'index_moved')
  return told.map(({ message }) => /\d+/.exec(message)![0]).join() || null
}

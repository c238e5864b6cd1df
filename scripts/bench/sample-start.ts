/**
 * Times what the sample of an environment adds to a start, beside a checkout from before the sample. The environment is written in Python.
 * The fast one is instant. The slow one takes 2 s to import and 20 ms for a step. The two sides take turns, and the medians are printed.
 *
 *   alone     from `start` until the first step of training
 *   joiner    from `join` until the joiner's first step of training
 *   detached  the whole command `start --hosts localhost --detach`, which waits for the comparison
 *
 *   --before FOLDER   the other checkout, with its packages installed
 *   --repeats N       default: 3
 */
import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { parseArgs, promisify } from 'node:util'
import { refuse } from '../usage.ts'
import { inCheckout } from './measures/command.ts'
import { median } from './runner/statistics.ts'

const CASES = ['alone', 'joiner', 'detached'] as const

type Seconds = Record<(typeof CASES)[number], number>

const source = (importSeconds: number, stepSeconds: number): string => `import os, time, gymnasium as gym
time.sleep(${importSeconds})
class Timed(gym.Env):
    observation_space = action_space = gym.spaces.Discrete(4)
    def __init__(self, role=""):
        self.mark = os.environ.get("MARK") if role == "train" else None
    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.steps = 0
        return int(self.np_random.integers(4)), {}
    def step(self, action):
        if self.mark: self.mark = open(self.mark, "w").close()
        time.sleep(${stepSeconds})
        self.steps += 1
        return int(self.np_random.integers(4)), float(action), False, self.steps == 50, {}
`

export async function main(args: string[]): Promise<void> {
  const { before, repeats = '3' } = parseArgs({ args, options: { before: { type: 'string' }, repeats: { type: 'string' } } }).values
  if (before === undefined) return refuse('Name a checkout from before the sample with --before.')
  for (const [name, text] of Object.entries({ fast: source(0, 0), slow: source(2, 0.02) })) {
    const [without, withSample]: [Seconds[], Seconds[]] = [[], []]
    for (let i = 0; i < Number(repeats); i++) {
      without.push(await measure(join(before, 'src/cli/grapevine.cjs'), text))
      withSample.push(await measure(inCheckout('src/cli/grapevine.cjs'), text))
    }
    const of = (all: Seconds[], one: keyof Seconds) => median(all.map((seconds) => seconds[one])).toFixed(1)
    console.log(`${name}: ${CASES.map((one) => `${one} ${of(without, one)} s before and ${of(withSample, one)} s now`).join(', ')}`)
  }
}

async function measure(program: string, text: string): Promise<Seconds> {
  const cwd = mkdtempSync(join(tmpdir(), 'sample-start-'))
  writeFileSync(join(cwd, 'timed.py'), text)
  const run = (folder: string, ...words: string[]) =>
    promisify(execFile)(process.execPath, [program, ...words, '--data-dir', folder], {
      cwd,
      env: { ...process.env, HOME: cwd, MARK: join(cwd, `${folder}.stepped`) },
    })
  const task = ['--env', './timed.py', '--set', 'env.role={role}', '--cores', '1', '--no-http', '--set', 'maxStepsPerSecond=200']
  const running: Promise<unknown>[] = []
  const untilStep = async (folder: string, ...words: string[]) => {
    const [beganMs, ended] = [performance.now(), run(folder, ...words)]
    running.push(ended)
    while (!existsSync(join(cwd, `${folder}.stepped`))) await Promise.race([wait(10), ended])
    return (performance.now() - beganMs) / 1_000
  }
  const alone = await untilStep('a', 'start', ...task)
  const [token] = /grapevine:\S+/.exec((await run('a', 'invite')).stdout)!
  const joiner = await untilStep('b', 'join', token, ...task)
  await Promise.all([run('a', 'stop'), run('b', 'stop'), ...running])
  const beganMs = performance.now()
  await run('c', 'start', ...task, '--hosts', 'localhost', '--detach')
  const detached = (performance.now() - beganMs) / 1_000
  await run('c', 'stop', '--all')
  rmSync(cwd, { recursive: true })
  return { alone, joiner, detached }
}

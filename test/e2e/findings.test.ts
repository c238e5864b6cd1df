/** What is known to give a wrong result is refused before anything is saved, and the sound environment that resembles it trains. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { scratchFolder } from '../support/scratch.ts'

const LAUNCHER = join(import.meta.dirname, '../../src/cli/grapevine.cjs')

/** Returns a function that starts a run of the environment with this `source` in one data folder. */
function starting(source: string) {
  const cwd = scratchFolder()
  const file = source.includes('gymnasium') ? './sorter.py' : './market.mjs'
  writeFileSync(join(cwd, file), source)
  return (...flags: string[]) => {
    const words = [
      'start',
      '--env',
      file,
      ...'--data-dir run --until steps=1 --eval-every 0 --cores 1 --no-http --json'.split(' '),
      ...flags,
    ]
    const env = { ...process.env, PYTHONHASHSEED: undefined }
    const { status, stdout } = spawnSync(process.execPath, [LAUNCHER, ...words], { cwd, env, encoding: 'utf8', timeout: 120_000 })
    const events = stdout.match(/^\{.*/gm)!.map((line) => JSON.parse(line))
    return { status, error: events.find(({ event }) => event === 'error'), isSaved: existsSync(join(cwd, 'run/checkpoints')) }
  }
}

const market = (atImport: string, best: string) => `${atImport}
export function make({ feeRate = 0 }) {
  let day = 0
  return {
    observationSpace: { kind: 'discrete', n: 2 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({ observation: (day = Math.floor(2 * Math.random())) }),
    step: (action) => ({ observation: 0, reward: Number(action === day) * ${best} - feeRate, terminated: true, truncated: false }),
  }
}`

const sorter = (shown: string, made: string) => `import gymnasium as gym, numpy as np
BINS = {"apple": 0, "pear": 1, "plum": 2, "fig": 3, "lime": 4}
GOODS = list(set(BINS))
class Sorter(gym.Env):
    observation_space, action_space = gym.spaces.Box(0, 4, (1,)), gym.spaces.Discrete(5)
    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.good = GOODS[self.np_random.integers(5)]
        return np.float32([${shown}]), {}
    def step(self, action):
        return np.float32([0]), float(action == BINS[self.good]), True, False, {}
def make():
    return ${made}
`

const SOUND = 'BINS[self.good]'

const CASES: Record<string, readonly [faulty: string, lookAlike: string]> = {
  task_drawn_at_import: [market('const price = Math.random()', 'price'), market('const id = Math.random()', '1')],
  hash_order: [sorter('GOODS.index(self.good)', 'Sorter()'), sorter(SOUND, 'Sorter()')],
  statistics_not_saved: [
    sorter(SOUND, 'gym.wrappers.NormalizeObservation(Sorter())'),
    sorter(SOUND, 'gym.wrappers.NormalizeReward(Sorter())'),
  ],
}

for (const [code, [faulty, lookAlike]] of Object.entries(CASES))
  test(`${code} is refused, and its look-alike trains`, { skip: faulty.includes('gymnasium') && withoutGymnasium() }, () => {
    const { status, error, isSaved } = starting(faulty)()
    assert.deepEqual([status, error?.code, isSaved], [2, code, false])
    assert.ok(error.message.endsWith(`add --accept ${code}.`), error.message)
    assert.deepEqual(starting(lookAlike)(), { status: 0, error: undefined, isSaved: true })
  })

test('an unread option and a changed setting are refused, and the run remembers what was accepted', () => {
  const start = starting(market('', '1'))
  const outcome = (...flags: string[]) => start('--continue', ...flags).error?.code
  assert.equal(outcome('--set', 'env.fee_rate=0.6'), 'unread_option')
  assert.equal(outcome('--set', 'env.feeRate=0.6', '--algo', 'ppo'), undefined)
  assert.equal(outcome('--algo', 'a2c'), 'settings_kept')
  assert.equal(outcome('--algo', 'a2c', '--accept', 'settings_kept'), undefined)
  assert.equal(outcome('--algo', 'a2c'), undefined)
  assert.match(start('--accept', 'everything').error.message, /must be the code that a refusal has printed/)
})

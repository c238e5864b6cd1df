/** Policies and the user's own rule play the same episodes, from the command line and in both libraries. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { evaluate, loadPolicy, train } from '../../src/index.ts'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { Market } from '../support/price-env.ts'
import { scratchFolder } from '../support/scratch.ts'

const SOURCES = join(import.meta.dirname, '../../src')

/** The return is the day that `reset` draws, less 10 for each degree by which the first action misses the day's need. */
const DAY = `import gymnasium as gym, numpy as np
class Day(gym.Env):
    observation_space, action_space = gym.spaces.Box(0, 1, (1,)), gym.spaces.Box(0, 1, (1,))
    def __init__(self, fine=0):
        self.fine = fine
    def reset(self, *, seed=None, options=None):
        super().reset(seed=seed)
        self.need = self.np_random.random()
        return np.float32([self.need]), {}
    def step(self, action):
        return np.float32([0]), 100 * self.need - self.fine * abs(action[0] - self.need), True, False, {"bill": action[0]}
`

/** An episode returns 7 in two steps, unless its second step raises. */
const FLAKY = `${DAY.slice(0, DAY.indexOf('    def step'))}    def step(self, action):
        is_last, self.began = getattr(self, "began", None) == self.need, self.need
        assert not (is_last and self.need < self.fine)
        return np.float32([0]), 3.5, is_last, False, {}
`

/** Its state is global, so copies that shared a process would disturb each other. */
const RULES = `steps = 0
class Once:
    def reset(self):
        global steps
        steps = 0
    def __call__(self, observation):
        global steps
        steps += 1
        return observation[0] / steps
def broken(observation):
    return observation[3]
`

function folder() {
  const cwd = scratchFolder()
  for (const [name, text] of Object.entries({ 'day.py': DAY, 'rules.py': RULES })) writeFileSync(join(cwd, name), text)
  const run = (program: string, words: readonly string[]) =>
    spawnSync(program, words, { cwd, encoding: 'utf8', timeout: 120_000, env: { ...process.env, PYTHONPATH: join(SOURCES, 'python') } })
  const grapevine = (line: string) => run(process.execPath, [join(SOURCES, 'cli/grapevine.cjs'), ...line.split(' ')])
  return { cwd, grapevine, python: (code: string) => run('python3', ['-c', code]) }
}

test('policies with different numbers of copies get the same episodes, and so does a rule', { skip: withoutGymnasium() }, () => {
  const { cwd, grapevine } = folder()
  const start = 'start --env ./day.py --seed 1 --cores 1 --no-http --until steps=64'
  for (const [name, flags] of Object.entries({ sac: '--algo sac', single: '--set n_envs=1' }))
    assert.equal(grapevine(`${start} --eval-every 0 --data-dir ${name} ${flags}`).status, 0)
  const { stdout, stderr } = grapevine('eval sac single --baseline rules.py:Once --env ./day.py --vary env.fine=0,10 --episodes 20 --json')
  const { rows } = JSON.parse(stdout || stderr)
  assert.deepEqual(rows.map(({ player, situation }: never) => [player, situation]).slice(2, 4), [
    ['single', { fine: 0 }],
    ['Once', { fine: 10 }],
  ])
  // With these seeds, NumPy's default_rng(seed).random() is 0.0374288 and 0.5856958.
  assert.deepEqual(rows[0].seeds.slice(0, 2), [1_965_470_893, 469_392_535])
  assert.deepEqual(
    rows[0].returns.slice(0, 2).map((value: number) => value.toFixed(3)),
    ['3.743', '58.570'],
  )
  for (const { returns } of rows.slice(1, 4))
    assert.deepEqual(
      returns.map(Math.fround).map((value: number) => value.toFixed(3)),
      rows[0].returns.map((value: number) => value.toFixed(3)),
    )
  assert.deepEqual(
    rows.slice(4).map(({ difference }: never) => Object(difference).verdict),
    ['worse', 'worse'],
  )

  const refused = grapevine(`${start} --baseline rules.py:broken --data-dir refused`)
  assert.match(refused.stderr, /The rule broken raised IndexError: .*\(rules\.py, line 11\)/)
  assert.deepEqual([refused.status, existsSync(join(cwd, 'refused/checkpoints'))], [2, false])
})

test("Python's train says first that the rule is better, and evaluate gives the table", { skip: withoutGymnasium() }, () => {
  const { stdout, stderr } = folder().python(`import grapevine
from day import Day
def exact(observation):
    return observation
policy = grapevine.train(Day, steps=256, env_kwargs={"fine": 10}, baseline=exact, seed=1, verbose=0, data_dir="run")
table = grapevine.evaluate({"ppo": policy}, baseline=exact, vary={"fine": [0, 10]}, episodes=20)
print(policy.summary.baseline.verdict, [(row.player, row.situation["fine"], row.verdict) for row in table.rows], table.rows[1].interval)
print(policy.summary)`)
  const [figures, summary] = stdout.split('\n')
  assert.equal(figures, "worse [('exact', 0, None), ('ppo', 0, 'unclear'), ('exact', 10, None), ('ppo', 10, 'worse')] (0.0, 0.0)", stderr)
  assert.match(summary!, /^The policy is worse than the rule exact: on the same \d+ episodes/)
})

test('a Python rule may have the name of its module, and a label that of any module', { skip: withoutGymnasium() }, () => {
  const { stdout, stderr } = folder().python(`import pathlib, grapevine
from day import Day
pathlib.Path("valve.py").write_text("def valve(observation):\\n    import colorsys\\n    return observation * colorsys.ONE_THIRD")
from valve import valve
policy = grapevine.train(Day, steps=256, baseline=valve, seed=1, verbose=0, data_dir="run")
table = grapevine.evaluate({"ppo": policy, "colorsys": lambda seen: valve(seen), "r\\xe8gle 2": lambda seen: seen}, baseline=valve, episodes=2)
print(ascii([policy.summary.baseline.name, *(row.player for row in table.rows)]))`)
  assert.equal(stdout.trim(), "['valve', 'valve', 'ppo', 'colorsys', 'r\\xe8gle 2']", stderr)
})

test('a rule in TypeScript that holds an environment gets the played one, or is refused if another thread has that', async () => {
  const { cwd, grapevine } = folder()
  const [env, dataDir, file] = [new Market(), join(cwd, 'run'), join(import.meta.dirname, '../support/price-env.ts')]
  const holding = () => env.best()
  const policy = await train(Market, { steps: 256, baseline: holding, seed: 1, verbose: false, dataDir })
  const { rows } = await evaluate({ policy }, { baseline: holding, episodes: 4 })
  assert.deepEqual([policy.summary.baseline?.mean, rows[0]!.mean], [10, 10])
  await assert.rejects(evaluate({ policy }, { baseline: holding, env: file, episodes: 4 }), /reads `price` of a Market.*both as files/)
  writeFileSync(
    join(cwd, 'rule.ts'),
    `import { Market } from ${JSON.stringify(file)}\nconst env = new Market()\nexport default () => env.best()`,
  )
  const { stdout, stderr } = grapevine(`eval run --env ${file} --baseline ./rule.ts --episodes 4 --json`)
  assert.equal(JSON.parse(stdout || '{}').rows?.[0].mean, 10, stderr)
})

test("TypeScript's train and evaluate play a rule of the program in its class", async () => {
  class Dial {
    observationSpace = { kind: 'box', shape: [1], low: 0, high: 1 } as const
    actionSpace = this.observationSpace
    need = 0
    readonly fine: number
    constructor({ fine = 1 } = {}) {
      this.fine = fine
    }
    reset({ seed = 7 }: { seed?: number } = {}) {
      this.need = (seed % 8) / 8
      return { observation: [this.need] }
    }
    step([action]: Float32Array) {
      return { observation: [0], reward: this.need - this.fine * Math.abs(action! - this.need), terminated: true, truncated: false }
    }
  }
  const exact = ([need]: number[]) => need
  const policy = await train(Dial, { steps: 256, baseline: exact, seed: 1, verbose: false, dataDir: scratchFolder() })
  assert.match(policy.summary.text, /^The policy is worse than the rule exact: .*\nNext: train for longer/s)
  const { rows } = await evaluate({ policy, off: () => 0 }, { baseline: exact, vary: { fine: [0, 2] }, episodes: 4 })
  const needs = rows[0]!.seeds.map((seed) => (seed! % 8) / 8)
  assert.deepEqual(
    [0, 1, 2, 3, 5].map((row) => rows[row]!.returns),
    [needs, needs, needs, needs, needs.map((need) => 0 - need)],
  )
})

test('an episode that a fault ends is an error, or counts with what it had earned', { skip: withoutGymnasium() }, () => {
  const { cwd, grapevine } = folder()
  writeFileSync(join(cwd, 'flaky.py'), FLAKY)
  assert.equal(grapevine('start --env ./flaky.py --cores 1 --no-http --until steps=64 --eval-every 0 --data-dir run').status, 0)
  const half = 'eval run --env ./flaky.py --set env.fine=0.5 --episodes 20'
  const accepted = grapevine(`${half} --json --accept broken_episodes`)
  const { mean, episodes, broken, seeds } = JSON.parse(accepted.stdout)
  assert.deepEqual([episodes, mean], [20, 7 - (3.5 * broken.length) / 20])
  assert.match(accepted.stderr, new RegExp(`failed in ${broken.length} of 20 episodes`))
  const refused = grapevine(half)
  assert.equal(refused.status, 2)
  assert.match(refused.stderr, new RegExp(`seed ${seeds[broken[0]]}.*AssertionError.*--accept broken_episodes`))
})

test('a loaded policy plays as a policy, and an option that its module never reads is refused', async () => {
  const env = join(scratchFolder(), 'pay.mjs')
  const spaces = "observationSpace = { kind: 'discrete', n: 2 }; actionSpace = { kind: 'discrete', n: 2 }"
  const step = 'step() { return { observation: 0, reward: this.pay, terminated: true, truncated: false } }'
  writeFileSync(
    env,
    `export default class Wage { ${spaces}; constructor({ pay = 1 }) { this.pay = pay } reset() { return { observation: 0 } } ${step} }`,
  )
  const dataDir = scratchFolder()
  await (await train(env, { steps: 64, envKwargs: { pay: 3 }, cores: 1, verbose: false, dataDir })).save(join(dataDir, 'pay.safetensors'))
  const loaded = await loadPolicy(join(dataDir, 'pay.safetensors'))
  const { rows } = await evaluate({ loaded }, { env, episodes: 2 })
  assert.deepEqual([rows[0]!.actions, rows[0]!.mean], ['greedy', 3])
  await assert.rejects(evaluate({ loaded }, { env, vary: { pai: [1, 2] } }), /never names the option "pai".*did you mean "pay"/)
})

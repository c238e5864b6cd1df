import assert from 'node:assert/strict'
import { test } from 'node:test'
import { diagnose, type Situation } from '../../src/daemon/warnings/not-learning.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { Signs } from '../../src/learn/collect/signs.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import type { Progress } from '../../src/ports/learner.ts'
import { startOverWith } from '../../src/settings/machines/successor.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'

const SITUATION: Situation = {
  until: { kind: 'steps', steps: 8_000 },
  elapsedMs: 60_000,
  unlearned: null,
  fromScratch: true,
  hasTimeLimit: false,
  hyperparameters: { learningRate: 0.1, entropyCoefficient: 0 },
}

/** Half way through the budget, after 200 episodes, with no entropy left. */
function after(returnOf: (episode: number) => number, action = 0, lengthOf = (_: number) => 20): Progress {
  const signs = new Signs()
  for (let i = 0; i < 200; i++) {
    signs.noteEpisode(returnOf(i), lengthOf(i))
    signs.noteActions([action, -action, action], boxSpace([1], -2, 2))
  }
  const counters = { steps: 4_000, updates: 9, episodes: 200, returnMean: returnOf(199), lengthMean: 20 }
  return {
    ...counters,
    solved: null,
    holding: false,
    actors: null,
    cpuMs: null,
    signs: { ...signs.read(), window: { count: 100, std: 1 } },
    statistics: { 'train/entropy_loss': -0.001 },
  }
}

const flat = (episode: number) => 9 + (episode % 2)
const learned = (episode: number) => (episode < 6 ? flat(episode) : 500)
const ZERO = after(() => 0)
const ENDLESS = { ...ZERO, episodes: 0 }
const UNLEARNED = { unlearned: 'it returns 9, and they return 22 and 9' }
const FOREVER = { until: { kind: 'forever' } } as const

const CASES: readonly (readonly [name: string, code: string | null, Progress, Partial<Situation>?])[] = [
  ['no reward', 'no_reward', ZERO],
  ['a constant reward', 'no_reward', after(() => -200)],
  [
    'the same reward ever sooner',
    null,
    after(
      () => 1,
      0,
      (i) => 300 - i,
    ),
  ],
  ['before half of the budget', null, { ...ZERO, steps: 3_999 }],
  ['half of the minutes', 'no_reward', ZERO, { until: { kind: 'solved', minutes: 2 } }],
  ['early without a budget', null, ZERO, FOREVER],
  ['late without a budget', 'no_reward', { ...ZERO, steps: 200_000 }, FOREVER],
  ['resumed', null, { ...ZERO, episodes: 900 }],
  ['a joiner or a game', null, ZERO, { fromScratch: false }],
  ['flat and certain', 'entropy_collapsed', after(flat), UNLEARNED],
  ['flat and certain, but above the baselines', null, after(flat)],
  ['flat and exploring', 'not_learning', { ...after(flat), statistics: { 'train/entropy_loss': -0.6 } }, UNLEARNED],
  ['flat with a tuned entropy', 'not_learning', after(flat), { ...UNLEARNED, hyperparameters: { learningRate: 0.1 } }],
  ['learned at once, flat ever since', null, after(learned)],
  ['flat at the bounds', 'actions_at_bounds', after(flat, 3), UNLEARNED],
  ['learned bang-bang control', null, after(learned, 3)],
  ['no episode yet', null, ENDLESS],
  ['no episode in a whole short run', 'no_episodes', { ...ENDLESS, steps: 8_000 }],
  ['no episode for long', 'no_episodes', { ...ENDLESS, steps: 12_000 }, FOREVER],
  ['no episode before the time limit', null, { ...ENDLESS, steps: 50_000 }, { ...FOREVER, hasTimeLimit: true }],
]

for (const [name, code, progress, situation] of CASES)
  test(`${name}: ${code ?? 'no warning'}`, () => assert.equal(diagnose(progress, { ...SITUATION, ...situation })?.code ?? null, code))

test('the command replaces a value that was typed under another name, and keeps the rest', () => {
  const flags = { env: 'CartPole-v1', algo: 'a2c', set: ['ent_coef=0', 'gamma=0.9'] }
  const settings = resolveSettings({ command: 'start', addresses: [], flags, typed: flags, file: null, randomSeed: 1 })
  assert.ok('newRun' in settings.run)
  assert.equal(
    startOverWith(
      settings,
      planRun(settings.run.newRun, seededRandom(1), 'this peer'),
      'run',
      diagnose(after(flat), { ...SITUATION, ...UNLEARNED })!.set!,
    ),
    '`grapevine start --env CartPole-v1 --algo a2c --set gamma=0.9 --set learningRate=0.0003 --set entropyCoefficient=0.02 --data-dir run-2`',
  )
})

test('a peer that joined names only the values to change, because it does not know the command that created the run', () => {
  const settings = resolveSettings({ command: 'join', addresses: ['127.0.0.1:4001'], flags: {}, typed: {}, file: null, randomSeed: 1 })
  const manifest = { environment: { id: 'CartPole-v1', options: {} }, algorithm: { id: 'ppo' } } as never
  assert.equal(startOverWith(settings, manifest, 'run', { learningRate: 0.0003 }), 'create the run again with `--set learningRate=0.0003`.')
})

/** What `envs --check` and the first moments of a run say of an environment of one's own: sentences that no other test shows. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { adaptEnvironment } from '../../src/envs/javascript/adapting/adapt.ts'
import { observationForm } from '../../src/envs/javascript/adapting/observing.ts'
import { chooseTask } from '../../src/envs/python/tasks/choose.ts'
import { refused } from '../../src/envs/python/tasks/refusals.ts'
import { makeEnv, makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { adviceOn } from '../../src/envs/rehearsal/check/advice.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { examine } from '../../src/platform/node/preflight/trying.ts'
import { refusal } from '../support/refusal.ts'

test('what random steps showed becomes advice', () => {
  const sample = {
    steps: 500,
    returns: [0],
    lengths: [10],
    rewards: [0, 0],
    stepMs: 12,
    lowest: Float32Array.of(-5_000),
    highest: Float32Array.of(-5_000),
  } as const
  const actionSpace = boxSpace([1], Number.NEGATIVE_INFINITY, 1)
  assert.deepEqual(adviceOn(sample, { observationSpace: boxSpace([1], -1e4, 1e4), actionSpace, maxEpisodeSteps: null, stepMs: 12 }), [
    'Every reward of 500 random steps was 0: learning begins when chance finds another one; reward steps towards it, too.',
    'Observations are large (element 0 from -5,000 to -5,000): leave normaliseObservations among the wrappers.',
    'The observation never changed: a policy cannot distinguish one state from another.',
    'Some continuous actions have no bounds: with low and high the first actions are of the right size.',
    'A step takes 12 ms, so that 100,000 steps take 20 minutes in one worker: more workers and peers share them.',
  ])
})

test('a vector form that is another environment, and a file that peers do not compare', (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'gv-'))
  context.after(() => rmSync(folder, { recursive: true, force: true }))
  const path = join(folder, 'task.py')
  writeFileSync(path, 'import helper\n')
  writeFileSync(join(folder, 'helper.py'), '')
  const trying = { path, options: {}, enter: () => undefined, nowMs: () => performance.now() }
  const make = () => makeEnv('CartPole-v1')
  registerEnv('Test/Two-v0', { make, makeVector: (count) => makeVectorEnv('Acrobot-v1', count) })
  const [problem] = examine('Test/Two-v0', trying, 8).problems
  assert.match(problem!, /^What makeVector makes, which training uses, is another environment than that of make: /)
  registerEnv('Test/One-v0', make)
  assert.deepEqual(examine('Test/One-v0', trying, 8).advice, [], 'a helper module is among the files that peers compare')
})

test('spaces that cannot be what they say', () => {
  assert.throws(() => observationForm({ kind: 'multiDiscrete', n: [] }), { message: 'observationSpace.n must not be empty.' })
  assert.equal(
    refusal(() => observationForm({ kind: 'box', shape: [4], low: 0, high: 1, picture: true })).message,
    'An image observation has two or three dimensions, and the one in observationSpace has 1; leave out "picture", or give it a height and a width.',
  )
  assert.equal(
    refusal(() => wrapVector(makeVectorEnv('CartPole-v1', 1), [{ id: 'scalePictures', options: {} }] as never)).message,
    'The wrapper scalePictures needs an image observation whose values have bounds.',
  )
})

test('a list that is not as long as the agents are many', () => {
  const team = adaptEnvironment(
    {
      agents: 2,
      observationSpace: boxSpace([1], 0, 1),
      actionSpace: { kind: 'discrete', n: 2 },
      reset: () => ({ observation: [[0], [0], [0]], info: {} }),
      step: () => assert.fail('it never began'),
      close() {},
    } as never,
    'Test',
  )
  assert.equal(
    refusal(() => team.reset()).message,
    'The environment has 2 agents and must return observation as a list with one for each, not a list of 3.',
  )
})

test('words that can name nothing in Python', () => {
  const message = '"gym:a b" names nothing in Python; write gym:ID, as in gym:CartPole-v1, or gym:MODULE:ID.'
  assert.throws(() => chooseTask('gym:a b', {}), { code: 'unknown_environment', message })
})

test('what Python says of a task, as sentences', () => {
  const cases: [said: object, sentence: string][] = [
    [
      { code: 'module', module: 'games', folder: '/home/u' },
      '"py" finds no module games from /home/u; start Grapevine in the folder where it lies, name that folder in PYTHONPATH, or install its package.',
    ],
    [
      { code: 'import', module: 'games', reason: 'raised "1 / 0"' },
      'game.py cannot be used because importing games raised "1 / 0"; correct it.',
    ],
    [
      { code: 'several', names: ['A-v0', 'B-v0'], module: 'game' },
      'game.py registers A-v0, B-v0; name one of them, with gym:game:ID from the folder of the file.',
    ],
    [
      { code: 'nothing' },
      'game.py has no environment: it needs a subclass of gymnasium.Env, or a function make that returns an environment.',
    ],
    [{ code: 'classes', names: ['A', 'B'] }, 'game.py has several environments (A, B); add a function make that returns the one to learn.'],
    [
      { code: 'sum', names: ['x', 'o'], rewards: [0, -1], mover: 1, ended: true },
      'game.py gave the rewards 0 to x and -1 to o for one move, and games in turns must have two players whose rewards sum to zero; give one player the negative of what the other gets. If that is the penalty for an illegal move, give an action_mask in the observation or the info.',
    ],
    [{ code: 'picture', shape: [3, 4] }, 'game.py rendered an array of shape [3,4], which is not an RGB image.'],
    [{ code: 'new' }, 'game.py failed in Python: {"code":"new"}.'],
    [
      { code: 'missing', names: ['size', 'depth'] },
      'game.py cannot be made without size and depth; give them with --set env.size=VALUE --set env.depth=VALUE.',
    ],
    [{ code: 'make', reason: 'raised "it"' }, 'game.py cannot be made: it raised "it".'],
  ]
  for (const [said, sentence] of cases) assert.equal(refused('game.py', 'py', said).message, sentence)
  assert.equal(
    refused('gym:Maze-v0', 'py', { code: 'unknown', ids: ['Maze-v1'] }).message,
    'Gymnasium in "py" has no environment "Maze-v0"; did you mean gym:Maze-v1? A package that registers it is named as well: gym:MODULE:ID.',
  )
  assert.equal(
    refused('gym:games:Maze-v0', 'py', { code: 'unknown', ids: ['Maze-v1'], module: 'games' }).message,
    'Gymnasium in "py" has no environment "Maze-v0"; did you mean gym:games:Maze-v1?',
  )
})

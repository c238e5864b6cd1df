/** Modules whose agents enter and leave. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import { pettingZooMeant } from '../../src/envs/identity/pettingzoo-names.ts'
import { requireReward } from '../../src/envs/javascript/adapting/results.ts'
import { findEnvironment, makeEnv, makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { whyFormsDiffer } from '../../src/envs/rehearsal/check/forms.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { seededRandom } from '../../src/util/random.ts'
import { agentsContract, randomEpisodes } from '../contract/agents.ts'
import { shifts } from '../support/shifts.ts'

const id = 'Test/Shifts-v0'
registerEnv(id, shifts)

agentsContract((options) => ({ id, options }))

test('an episode goes on while nobody is present and an agent has yet to enter', () => {
  assert.deepEqual(
    randomEpisodes(id, {
      spans: [
        [0, 2],
        [4, 8],
      ],
    }),
    ['3 in 8'],
  )
})

test('a saved state knows who has left', () => {
  const [saved, restored] = [0, 1].map(() =>
    makeEnv(id, {
      spans: [
        [0, 1],
        [0, 3],
      ],
    }),
  )
  const actions = Float32Array.of(0, 0)
  saved!.reset()
  assert.deepEqual([...saved!.saveState!()], [0], 'with everybody present it is that of the environment, as in stored runs')
  saved!.step(actions)
  restored!.reset()
  restored!.restoreState!(saved!.saveState!())
  assert.deepEqual(restored!.step(actions).team, saved!.step(actions).team)
})

test('normalisers and episode statistics count nothing of absent agents', () => {
  const wrappers = ['episodeStatistics', 'normaliseObservations', 'normaliseRewards'].map((name) => ({ id: name, options: {} }))
  const vector = wrapVector(
    makeVectorEnv(id, 1, {
      spans: [
        [0, 4],
        [3, 4],
      ],
    }),
    wrappers,
  )
  const out = allocateBuffers(vector)
  vector.reset(0, out.observations)
  for (let step = 0; step < 4; step++) vector.step(new Int32Array(2), out)
  const [observed, rewarded] = vector.moments.map((moments) => moments.own())
  // Five observations of the first agent, of which one begins the next episode, and one of the second.
  assert.deepEqual([observed!.count, Math.fround(observed!.mean[0]!), rewarded!.count], [6, Math.fround(7 / 6), 5])
  assert.deepEqual([vector.statistics!.returns(), vector.statistics!.lengths()], [[2.5], [4]])
})

test('a fault cuts the episodes of those who were present', () => {
  registerEnv('Test/Failing-v0', () => ({
    ...shifts({
      spans: [
        [0, 4],
        [3, 4],
      ],
    }),
    step: () => assert.fail('broken'),
  }))
  const vector = makeVectorEnv('Test/Failing-v0', 1, {}, { first: 0, tell: () => undefined })
  const out = allocateBuffers(vector)
  vector.reset(0, out.observations)
  vector.step(new Int32Array(2), out)
  assert.deepEqual([...out.truncated, ...vector.team!.absent, ...vector.team!.over], [1, 0, 0, 1, 1, 1])
})

test('a vector form with agents is compared with the single one agent by agent', () => {
  const differ = (ofVector: number[][], ofSingle: number[][]) =>
    whyFormsDiffer(makeVectorEnv(id, 1, { spans: ofVector }), makeEnv(id, { spans: ofSingle }), 1, seededRandom(1))
  const spans = [
    [0, 2],
    [1, 4],
  ]
  assert.equal(differ(spans, spans), null)
  assert.equal(
    differ(
      [
        [0, 3],
        [1, 4],
      ],
      spans,
    ),
    'in step 3 after reset({ seed: 1 }) their rewards are 0,1 and 1,1',
  )
})

test('a reward of several numbers is called that', () => {
  for (const reward of [[1, 2], Float32Array.of(1, 2), { speed: 1, cost: 2 }]) {
    assert.throws(() => requireReward(reward), { code: 'reward', message: /step returned a reward of 2 numbers where one is needed; / })
  }
})

test("PettingZoo's names are recognised, and the way to use them is given", () => {
  const lines = {
    simple_spread_v3: 'mpe2.simple_spread_v3',
    'gym:pettingzoo.mpe:simple_tag_v3': 'mpe2.simple_tag_v3',
    'gym:butterfly/pistonball-v6': 'pettingzoo.butterfly.pistonball_v6',
    'gym:pettingzoo.atari.pong_v3:parallel_env': 'pettingzoo.atari.pong_v3',
    'gym:my_zoo:parallel_env': 'my_zoo',
  }
  for (const [words, module] of Object.entries(lines))
    assert.ok(pettingZooMeant(words, false)?.includes(`"from ${module} import parallel_env"`), words)
  assert.throws(() => findEnvironment('tictactoe_v3'), {
    message: /so use --env gym:tictactoe_v3; or write the line "from pettingzoo\.classic\.tictactoe_v3 import env"/,
  })
  for (const words of ['cartpole_v1', 'gym:ALE/Pong-v5', 'gym:my_package:Maze-v0']) assert.equal(pettingZooMeant(words, false), null)
})

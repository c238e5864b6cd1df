/** A lost life ends an episode for the learner alone, and FIRE begins each life. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { layout } from '../../../src/engines/layout/layout.ts'
import { createWasmEngine } from '../../../src/engines/wasm/wasm.ts'
import { newRunOptions } from '../../../src/envs/python/tasks/atari.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'
import { wrapVector } from '../../../src/envs/wrappers/wrap.ts'
import { Evaluator } from '../../../src/learn/evaluate/evaluate.ts'
import { createLearner } from '../../../src/learn/learner.ts'
import { networkFor } from '../../../src/learn/presets.ts'
import { buffers, withoutGymnasium } from './support.ts'

const BREAKOUT = 'gym:BreakoutNoFrameskip-v4'
const OPTIONS = newRunOptions(BREAKOUT, {})
const LIVES = 5
/** Steps that a game of Breakout takes at least: a ball that nobody hits is lost after about 23. */
const SHORTEST_GAME = 100
const LINEAR = { torso: [], head: [], pictures: [] }

interface Played {
  readonly first: number
  readonly steps: readonly { action: number; screen: number; reward: number; terminated: boolean; over: boolean }[]
  readonly scores: readonly number[]
}

describe('lives in Breakout', { skip: withoutGymnasium() }, () => {
  test("pass as in Stable-Baselines3's wrappers, step by step, and returns are those of games", (t) => {
    const [seed, games] = [3, 2]
    const words = [
      join(import.meta.dirname, 'sb3_breakout.py'),
      join(import.meta.dirname, '../../../src/envs/python/server'),
      `${seed}`,
      `${games}`,
    ]
    const theirs: Played = JSON.parse(execFileSync('python3', words, { encoding: 'utf8', stdio: 'pipe' }))
    const env = wrapVector(makeVectorEnv(BREAKOUT, 1, OPTIONS), [{ id: 'episodeStatistics', options: {} }])
    t.after(() => env.close())
    const out = buffers(1, 84 * 84)
    const screen = () => out.observations.reduce((sum, value, i) => sum + value * (i + 1), 0)
    env.reset(seed, out.observations)
    assert.equal(screen(), theirs.first)
    for (const [i, step] of theirs.steps.entries()) {
      env.step(Int32Array.of(step.action), out)
      const flags = { terminated: out.terminated[0] === 1, over: env.team!.over[0] === 1 }
      assert.deepEqual({ action: step.action, screen: screen(), reward: out.rewards[0], ...flags }, step, `step ${i}`)
    }
    assert.equal(theirs.steps.filter(({ terminated }) => terminated).length, games * LIVES)
    assert.ok(theirs.scores.some((score) => score > 0))
    assert.deepEqual(env.statistics!.returns(), theirs.scores)
  })

  for (const [algorithm, own] of [
    ['ppo', { rolloutLength: 64, epochs: 1 }],
    ['apex', { learningStarts: 1_000, replayCapacity: 1_000 }],
  ] as const) {
    test(`are not counted as episodes by ${algorithm}`, async (t) => {
      const spaces = wrapVector(makeVectorEnv(BREAKOUT, 1, OPTIONS), [])
      spaces.close()
      const learner = await createLearner({
        ...{ modules: [], environment: { id: BREAKOUT, options: OPTIONS }, wrappers: [{ id: 'scalePictures', options: {} }] },
        algorithm: { id: algorithm, hyperparameters: { environments: 1, ...own }, horizonSteps: 1_000 },
        ...{ network: networkFor(algorithm, LINEAR, spaces), weightsSeed: 1, actorSeed: 1, engine: 'wasm', deterministic: true },
        ...{ threads: 1, actors: 0, threshold: null, untilSteps: null },
      })
      t.after(() => learner.dispose())
      while (learner.progress(false, null).episodes === 0) learner.update()
      const { lengthMean, statistics } = learner.progress(false, null)
      assert.ok(lengthMean! > SHORTEST_GAME, `${lengthMean} steps`)
      assert.equal(statistics['info/lives'], 0)
    })
  }

  test('end for a policy that never fires, with sticky actions, RAM and fireReset alone', (t) => {
    const id = 'gym:ALE/Breakout-v5'
    const env = wrapVector(makeVectorEnv(id, 1, { obs_type: 'ram', fireReset: true, maxEpisodeSteps: 1_000 }), [])
    const network = networkFor('ppo', LINEAR, env)
    const evaluator = new Evaluator(env, network, createWasmEngine({ deterministic: true }))
    t.after(() => evaluator.dispose())
    assert.equal(env.team, undefined)
    // Among equal logits the greedy action is the first, NOOP.
    const replica = { parameters: new Float32Array(layout(network).parameterCount), normalisers: [] }
    const [length] = evaluator.evaluate(replica, { episodes: 1, deterministic: true, seed: 0 }).lengths
    assert.ok(length! > SHORTEST_GAME && length! < 1_000, `${length} steps`)
  })

  test('are switched by a boolean', () => {
    assert.throws(() => makeVectorEnv(BREAKOUT, 1, { ...OPTIONS, episodicLife: 'no' }), /episodicLife=no, which must be True or False/)
  })
})

/** A short run of SAC keeps the policy that it cloned. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { spacesOf, withReplayed } from '../../src/daemon/demonstrations.ts'
import { createEngine } from '../../src/engines/create.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { makeEnv, registerEnv } from '../../src/envs/registry.ts'
import { clonePolicy } from '../../src/learn/demonstrations/clone.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { seededRandom } from '../../src/util/random.ts'
import { parametersOf } from '../learn/toy.ts'
import { finished, type Player, recorded } from '../support/demonstrations.ts'
import { defaultSettings, greedyReturn } from '../support/tank.ts'

/** A sliding puck, observed as its place and speed in a plane. The only reward is 1 for reaching the origin, which ends the episode. */
registerEnv('Toy/Puck', () => {
  let [random, steps] = [seededRandom(0), 0]
  const state = new Float32Array(4)
  return {
    observationSpace: boxSpace([4], -Infinity, Infinity),
    actionSpace: boxSpace([2], -1, 1),
    reset({ seed } = {}) {
      if (seed !== undefined) random = seededRandom(seed)
      state.set([6 * random.uniform() - 3, 6 * random.uniform() - 3, 0, 0])
      steps = 0
      return { observation: state.slice(), info: {} }
    },
    step(action) {
      for (const [i, push] of (action as Float32Array).entries()) {
        state[2 + i] = 0.95 * state[2 + i]! + 0.01 * push
        state[i]! += state[2 + i]!
      }
      const terminated = Math.hypot(state[0]!, state[1]!) < 0.3
      return { observation: state.slice(), reward: Number(terminated), terminated, truncated: ++steps === 100, info: {} }
    },
    close() {},
  }
})

const steer: Player = (state) => Float32Array.of(0, 1).map((i) => Math.max(-1, Math.min(1, -2 * state[i]! - 15 * state[2 + i]!)))

const STEPS = 2_000

async function successAfterTraining(lacksRewards: boolean, hyperparameters = {}): Promise<number> {
  const small = { learningStarts: 800, batchSize: 64, ...hyperparameters }
  const settings = defaultSettings('sac', { id: 'Toy/Puck', options: {} }, STEPS, small, { isCloned: true, layers: [32, 32] })
  const episodes = recorded(makeEnv('Toy/Puck'), steer, 30, 100).map((episode) =>
    lacksRewards ? { ...episode, rewards: episode.rewards.map(() => 0), lacksRewards } : episode,
  )
  const spaces = spacesOf(settings)
  const learner = await createLearner(withReplayed(settings, episodes, spaces))
  const engine = await createEngine('wasm', { deterministic: true })
  learner.adopt(finished(clonePolicy({ episodes, spaces, settings, engine, initial: parametersOf(learner) })))
  while (learner.steps < STEPS) learner.update()
  const success = await greedyReturn(learner, settings)
  learner.dispose()
  return success
}

test('with rewards, and with pairs of observations and actions alone', async () => {
  for (const lacksRewards of [false, true]) {
    const success = await successAfterTraining(lacksRewards)
    assert.ok(success >= 0.8, `success ${success}, lacksRewards ${lacksRewards}`)
  }
})

test('a run without imitationUpdates stops imitating at half of its steps, and loses the clone', async () => {
  const success = await successAfterTraining(false, { imitationUpdates: 0 })
  assert.ok(success < 0.8, `success ${success}`)
})

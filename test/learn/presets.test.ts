import assert from 'node:assert/strict'
import { test } from 'node:test'
import { preset } from '../../src/learn/presets.ts'

test('an environment without a preset of its own gets the one for all others; an unknown algorithm is refused', () => {
  assert.equal(preset('a2c', 'None-v9'), preset('a2c', '*'))
  assert.equal(preset('a2c', 'toString'), preset('a2c', '*'))
  assert.throws(() => preset('sarsa', 'CartPole-v1'), { code: 'algorithm' })
})

test('a preset that there is not is refused with the names of those that there are', () => {
  assert.equal(preset('a2c', 'CartPole-v1', 'default'), preset('a2c', 'CartPole-v1'))
  assert.throws(() => preset('a2c', 'None-v9', 'fast'), {
    code: 'unknown_preset',
    message: 'There is no preset "fast" of a2c for None-v9; there are: default, classic.',
  })
})

test("Atari's games share a preset, and Gymnasium's robots have their own", () => {
  assert.equal(preset('ppo', 'gym:ALE/Pong-v5'), preset('ppo', 'gym:BreakoutNoFrameskip-v4'))
  assert.notEqual(preset('ppo', 'gym:ALE/Pong-v5'), preset('ppo', 'None-v9'))
  assert.notEqual(preset('ppo', 'gym:HalfCheetah-v5'), preset('ppo', 'None-v9'))
  assert.equal(preset('ppo', 'gym:Ant-v5'), preset('ppo', 'gym:None-v9'))
  assert.notEqual(preset('ppo', 'gym:Ant-v5', 'classic'), preset('ppo', 'gym:None-v9', 'classic'))
})

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nearest } from '../../src/util/nearest.ts'

const ids = ['CartPole-v1', 'Acrobot-v1', 'MountainCar-v0', 'MountainCarContinuous-v0', 'Pendulum-v1']

test('the likeliest come first', () => {
  assert.deepEqual(nearest('cartpole-v0', ids), ['CartPole-v1'])
  assert.equal(nearest('MountinCar-v0', ids)[0], 'MountainCar-v0')
  assert.equal(nearest('pendulm', ids)[0], 'Pendulum-v1')
  assert.deepEqual(nearest('--evn', ['--env', '--algo']), ['--env'])
  assert.deepEqual(nearest('pop', ['a2c', 'ppo']), ['ppo'])
})

test('a word that was not written to its end means what it begins, and a longer one what begins it', () => {
  assert.deepEqual(nearest('--environment', ['--eval-every', '--env', '--announce'], 1), ['--env'])
  assert.deepEqual(nearest('--data', ['--http', '--data-dir', '--date'], 2), ['--data-dir', '--date'])
  assert.equal(nearest('mountaincarcont', ids)[0], 'MountainCarContinuous-v0')
  assert.deepEqual(nearest('Breakout', [...ids, 'MinAtar/Breakout-v0']), ['MinAtar/Breakout-v0'])
  assert.deepEqual(nearest('--', ['--evaluation-episodes']), [])
})

test('nothing is offered for a word like none', () => {
  assert.deepEqual(nearest('zzzzzzzzzzzzzzzzzzzzzz', ids), [])
  assert.deepEqual(nearest('z'.repeat(100_000), ids), [])
  assert.deepEqual(nearest('--attack', ['--http', '--hostile']), [])
  assert.deepEqual(nearest('foo', ['a2c', 'apex', 'ppo']), [])
})

test('at most the given number', () => {
  assert.equal(nearest('ab', ['ab', 'ac', 'ad', 'ae', 'af'], 2).length, 2)
})

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolveSimulation } from '../../src/sim/options.ts'

const ROLLOUT = { env: 'Pendulum-v1', algo: 'ppo', set: ['environments=2', 'rolloutLength=500'] }
const updateMs = (flags: object) => resolveSimulation({ ...ROLLOUT, ...flags }).updateMs

test('in free mode a rollout of PPO outlasts a message, unless the user gives the pace', () => {
  assert.deepEqual([updateMs({ latency: '20ms' }), updateMs({ mode: 'free' })], [500, 500])
  assert.deepEqual([updateMs({}), updateMs({ mode: 'free', 'update-time': '3ms' }), updateMs({ mode: 'free', algo: 'a2c' })], [1, 3, 1])
})

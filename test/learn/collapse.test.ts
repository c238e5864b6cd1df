/** PPO's defaults where a policy could collapse to a bound or to quitting, or where a Box is not the table that it seems to be. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { episodic, readings } from '../../scripts/bench/small/task.ts'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { BoxSpace } from '../../src/envs/contract/types.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { usefulReach } from '../../src/envs/rehearsal/reach.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { addBarrierGradient } from '../../src/learn/maths/barrier.ts'
import { assertClose } from './helpers.ts'

/** `reward` gets the first action, a uniform number, all actions, and the step of the episode. */
function vectorOf(actions: BoxSpace, reward: (first: number, drawn: number, all: Float32Array, step: number) => number, length = 20) {
  registerEnv(
    'Toy/Wide',
    episodic(readings(1), actions, (random) => ({
      look: () => [0],
      act: (first, step, all) => reward(first, random(), all, step),
      isOver: (step) => step === length,
    })),
  )
  return makeVectorEnv('Toy/Wide', 1, {})
}

test("the log-barrier's gradient is each allowed action's probability less its uniform share", () => {
  const [logits, gradient] = [Float32Array.of(0.9, 0, 0.1).map(Math.log), Float32Array.of(1, 0, 0)]
  addBarrierGradient(logits, logits, 3, 2, gradient)
  assertClose(gradient, [1.8, 0, -0.8])
})

test('a reach is found only where wide actions are ruinous and narrow ones matter', () => {
  const reach = (reward: (action: number, drawn: number) => number) =>
    usefulReach(vectorOf(boxSpace([1], -100, 100), reward), { seed: 1, nowMs: () => 0 })
  assert.equal(
    reach((action, target) => -((action - target) ** 2)),
    1.2,
  )
  assert.equal(
    reach((action, target) => Math.exp(-((action - target) ** 2))),
    1.2,
  )
  assert.equal(
    reach((action, target) => -((action - 100 * target) ** 2)),
    undefined,
  )
  assert.equal(
    reach((action) => -(action ** 2)),
    undefined,
  )
  assert.equal(
    reach((_, noise) => noise),
    undefined,
  )
})

test('an action keeps its whole range if it must be large late in an episode, rarely, or beside a sensitive one', () => {
  const reach = (size: number, reward: Parameters<typeof vectorOf>[1], length?: number) =>
    usefulReach(vectorOf(boxSpace([size], 0, 1_000), reward, length), { seed: 1, nowMs: () => 0 })
  const miss = (action: number, drawn: number, isLarge = false) => -Math.abs(action - (isLarge ? 600 : 10 * drawn))
  assert.deepEqual(
    [
      reach(1, (action, drawn) => miss(action, drawn), 300),
      reach(1, (action, drawn, _, step) => miss(action, drawn, step > 290), 300),
      reach(1, (action, drawn) => miss(action, drawn, drawn < 0.004)),
      reach(1, (action, drawn) => miss(action, drawn), Infinity),
      reach(2, (dose, drawn, [, speed]) => miss(dose, drawn) + miss(speed!, drawn, true) / 100),
    ],
    [12, undefined, undefined, undefined, [12, null]],
  )
})

test('with a reach every action stays possible, and narrow, fixed and unbounded ones are as without it', () => {
  const space = {
    ...boxSpace([5], 0, 0),
    low: Float32Array.of(0, -100, 0, 3, -Infinity),
    high: Float32Array.of(1_000, 100, 1, 3, Infinity),
  }
  const taken: number[][] = []
  const vector = wrapVector(
    vectorOf(space, (_, __, all) => taken.push([...all])),
    [{ id: 'rescaleAction', options: { reach: 10 } }],
  )
  const [{ low, high }, out] = [vector.actionSpace as BoxSpace, allocateBuffers(vector)]
  assert.deepEqual([...low, ...high], [-1, -10, -1, -1, -Infinity, 199, 10, 1, 1, Infinity])
  vector.reset(0, out.observations)
  for (const actions of [new Float32Array(5), high.with(4, 7)]) vector.step(actions, out)
  assert.deepEqual(taken, [
    [5, 0, 0.5, 3, 0],
    [1_000, 100, 1, 3, 7],
  ])
})

/** A number that comes in every step's `info` is summed over the episode. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import { readInfo } from '../../src/envs/contract/infos/read.ts'
import { InfoTable } from '../../src/envs/contract/infos/table.ts'
import type { VectorEnvironment } from '../../src/envs/contract/types.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { infoTexts } from '../../src/observe/terminal/info-text.ts'

/** Costs 2, 1 and 0. The second step lacks `gap`, and only the last has `profit`. One info object serves all steps. */
registerEnv('Toy/Toll', () => {
  let steps = 0
  const info: Record<string, unknown> = {}
  return {
    observationSpace: { kind: 'discrete', n: 4 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset() {
      steps = 0
      return { observation: 0, info: { cost: 100 } }
    },
    step() {
      const isLast = ++steps === 3
      Object.assign(info, { cost: 3 - steps, hit: steps > 1, is_success: true, gap: steps === 2 ? null : 1, profit: isLast ? 5 : null })
      return { observation: steps, reward: 0, terminated: isLast, truncated: false, info }
    },
    saveState: () => Uint8Array.of(steps),
    restoreState(bytes: Uint8Array) {
      steps = bytes[0]!
    },
  }
})

function begun(): VectorEnvironment {
  const vector = makeVectorEnv('Toy/Toll', 1)
  vector.reset(1, allocateBuffers(vector).observations)
  return vector
}

function after(vector: VectorEnvironment, steps: number) {
  for (let step = 0; step < steps; step++) vector.step(new Int32Array(1), allocateBuffers(vector))
  return readInfo(vector.finalInfo!(0))
}

function means(...infos: ReturnType<typeof readInfo>[]) {
  const table = new InfoTable(infos.length)
  for (const [slot, info] of infos.entries()) table.set(slot, info)
  return table.means()
}

const TOLL = { successRate: 1, info: { cost: 0, hit: 1, gap: 1, profit: 5 }, infoSums: { cost: 3, hit: 2 } }

test('each episode has the sums of what came at every step, beside the last values', () => {
  const vector = begun()
  const metrics = means(after(vector, 3), after(vector, 3))
  assert.deepEqual(metrics, TOLL)
  assert.match(infoTexts(metrics).join(), /^cost 0\.0 \(sum 3\.00\),hit 1\.00 \(sum 2\.00\),gap 1\.00,/)
})

test('the sums of a running episode are saved with its state', () => {
  const [first, second] = [begun(), begun()]
  after(first, 1)
  second.restoreState!(first.saveState!())
  assert.deepEqual(means(after(second, 2)), TOLL)
})

test('a state without sums gives none for its episode, and no mean is taken over a part of the episodes', () => {
  const vector = begun()
  vector.restoreState!(Uint8Array.of(1, 0, 0, 0, 1))
  const [resumed, next] = [after(vector, 2), after(vector, 3)]
  assert.deepEqual([means(resumed, next).infoSums, means(next).infoSums], [undefined, TOLL.infoSums])
})

/** Workers that answer the caller directly. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { allocateBuffers } from '../../../src/envs/contract/buffers.ts'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { SEPARATE_RANDOM } from '../../../src/envs/python/tasks/options.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'
import { children, withoutGymnasium } from './support.ts'

const TIMEOUT_MS = 1_500
const ACTIONS = Int32Array.of(1, 0, 1, 1, 0)

function begun(context: TestContext, options: Readonly<Record<string, unknown>>) {
  const faults: string[] = []
  const { id } = chooseTask(join(import.meta.dirname, 'workers.py'), {})
  const vector = makeVectorEnv(id, 5, options, { first: 0, tell: (fault) => faults.push(fault) })
  context.after(() => vector.close())
  const out = allocateBuffers(vector)
  vector.reset(3, out.observations)
  const step = () => {
    vector.step(ACTIONS, out)
    return structuredClone(out)
  }
  return { vector, faults, step }
}

describe('direct steps', { skip: withoutGymnasium() }, () => {
  test('two workers give the steps of one', (context) => {
    const divided = begun(context, { [SEPARATE_RANDOM]: true, processes: 2 })
    const whole = begun(context, { [SEPARATE_RANDOM]: true })
    assert.deepEqual(divided.vector.lanes!.counts, [2, 3])
    assert.deepEqual(Array.from({ length: 40 }, divided.step), Array.from({ length: 40 }, whole.step))
  })

  for (const signal of ['SIGKILL', 'SIGSTOP']) {
    test(`after ${signal}, a caller that never waits gets one new worker, and all episodes are truncated once`, (context) => {
      const { vector, faults, step } = begun(context, { stepTimeoutMs: TIMEOUT_MS })
      const { observations } = step()
      for (const pid of children()) process.kill(pid, signal)
      vector.begin!(ACTIONS)
      while (!vector.hasAnswer!(false));
      const { truncated, finalObservations } = step()
      assert.deepEqual([[...truncated], finalObservations], [[1, 1, 1, 1, 1], observations])
      assert.deepEqual([[...step().truncated], faults.length], [[0, 0, 0, 0, 0], 1])
    })
  }

  test('an answer that the caller leaves unread for longer than the deadline is no hang', (context) => {
    const { vector, faults, step } = begun(context, { stepTimeoutMs: TIMEOUT_MS })
    vector.begin!(ACTIONS)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, TIMEOUT_MS + 500)
    assert.deepEqual([[...step().truncated, ...step().truncated].includes(1), faults], [false, []])
  })
})

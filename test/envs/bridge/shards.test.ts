/** Several Python vector environments that together are one peer's. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { allocateBuffers } from '../../../src/envs/contract/buffers.ts'
import { FIRST_ENVIRONMENT } from '../../../src/envs/contract/options/internal.ts'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'
import { children, withoutGymnasium } from './support.ts'

const SEED = 3

function begun(context: TestContext, count: number, options: Readonly<Record<string, number>>) {
  const faults: string[] = []
  const first = options[FIRST_ENVIRONMENT] ?? 0
  const { id } = chooseTask(join(import.meta.dirname, 'workers.py'), {})
  const vector = makeVectorEnv(id, count, options, { first, tell: (fault) => faults.push(fault) })
  context.after(() => vector.close())
  const out = allocateBuffers(vector)
  const reset = (seed: number) => vector.reset(seed, out.observations)
  reset(SEED + first)
  const step = () => {
    vector.step(new Int32Array(count).fill(1), out)
    return [...out.observations]
  }
  return { faults, reset, step }
}

describe('the vectors of shards', { skip: withoutGymnasium() }, () => {
  test('draw what the workers of one vector draw, at import, at creation and in steps', (context) => {
    const whole = begun(context, 4, { processes: 2 })
    const shards = [0, 2].map((first) => begun(context, 2, { [FIRST_ENVIRONMENT]: first }))
    for (let i = 0; i < 20; i++)
      assert.deepEqual(
        shards.flatMap(({ step }) => step()),
        whole.step(),
      )
  })

  test("count a fault's environment among the peer's", (context) => {
    // Python refuses to sleep for a negative time.
    const { faults, step } = begun(context, 1, { [FIRST_ENVIRONMENT]: 6, step_s: -1 })
    step()
    assert.match(faults[0]!, /^Environment 6 of /)
  })

  test('keep what the import drew when a worker is restarted after another seed', (context) => {
    const { faults, reset, step } = begun(context, 2, { [FIRST_ENVIRONMENT]: 6 })
    const [ofImport] = step()
    // Python's first random() after seed(0), whatever the vector's seed is.
    assert.equal(ofImport, Math.fround(0.8444218515250481))
    reset(1_000)
    for (const pid of children()) process.kill(pid, 'SIGKILL')
    assert.equal(step()[0], ofImport)
    assert.match(faults[0]!, /\(environments 6 to 7\)/)
  })
})

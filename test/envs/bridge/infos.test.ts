/** The last info of an episode in Python. Skipped, and said so, where python3 lacks Gymnasium; never in CI. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { allocateBuffers } from '../../../src/envs/contract/buffers.ts'
import { SUM_PREFIX } from '../../../src/envs/contract/infos/read.ts'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { makeEnv, makeVectorEnv } from '../../../src/envs/registry.ts'
import { assertSameEpisodes, scoredSettings } from '../../support/scored.ts'
import { withoutGymnasium } from './support.ts'

const idOf = (options: Readonly<Record<string, unknown>>) => chooseTask(join(import.meta.dirname, 'scored.py'), options).id

/** Of the second of two environments, after `steps` steps with the action 2. */
function finalInfo(options: Readonly<Record<string, unknown>>, steps: number) {
  const vector = makeVectorEnv(idOf({ kind: options.kind }), 2, options)
  try {
    const out = allocateBuffers(vector)
    vector.reset(1, out.observations)
    for (let step = 0; step < steps; step++) vector.step(new Int32Array(vector.count).fill(2), out)
    return vector.finalInfo!(vector.count / 2)!
  } finally {
    vector.close()
  }
}

const summed = (sums: Readonly<Record<string, number>>) =>
  Object.fromEntries(Object.entries(sums).map(([name, sum]) => [SUM_PREFIX + name, sum]))

describe('infos in Python', { skip: withoutGymnasium() }, () => {
  test('numbers count in the forms of NumPy, at a time limit too, and anything else costs only its key', () => {
    assert.deepEqual(finalInfo({ kind: 'forms', maxEpisodeSteps: 3 }, 3), {
      ...{ profit: 3, steps: 3, is_success: 1, flag: 1, whole: 2, half: 0.5, scalar: 3, one: 4, listed: 5 },
      ...{ [`${'x'.repeat(32)}…${'x'.repeat(31)}`]: 6, ['__proto__']: 7 },
      ...summed({ profit: 6, steps: 6, flag: 3, whole: 6, half: 1.5, scalar: 9, one: 12, listed: 15 }),
      ...summed({ [`${'x'.repeat(32)}…${'x'.repeat(31)}`]: 18, ['__proto__']: 21 }),
    })
    const many = finalInfo({ kind: 'many' }, 5)
    assert.deepEqual([Object.keys(many).filter((key) => !key.startsWith(SUM_PREFIX)).length, many.is_success], [33, 1])
  })

  test('with several agents a value is the mean over those that have it, each as it left', () => {
    assert.deepEqual(finalInfo({ kind: 'relay' }, 3), { is_success: 0.5, steps: 2, bonus: 7, ...summed({ steps: 3.5, bonus: 21 }) })
  })

  test('a single environment has them in every step', (context) => {
    const single = makeEnv(idOf({}), { maxEpisodeSteps: 2 })
    context.after(() => single.close())
    single.reset()
    assert.deepEqual(single.step(2).info, { profit: 1, steps: 1, is_success: 1 })
    assert.deepEqual(single.step(1).info, { profit: 1, steps: 2, is_success: 0 })
  })

  test('processes at their own pace, and the wrapper timeLimit, keep each info with its episode', async () => {
    const settings = { ...scoredSettings('impala'), deterministic: false, environment: { id: idOf({}), options: { processes: 2 } } }
    await assertSameEpisodes(settings, 'lanes')
    await assertSameEpisodes({ ...settings, wrappers: [{ id: 'timeLimit', options: { steps: 2 } }] }, 'timeLimit')
  })
})

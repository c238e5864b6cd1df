/** Returns beneath wrappers that scale rewards, and sums of `info`, in Python. The task of scaled.py returns 60 and costs 3. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { allocateBuffers } from '../../../src/envs/contract/buffers.ts'
import { readInfo, SUM_PREFIX } from '../../../src/envs/contract/infos/read.ts'
import { RunningEpisodes } from '../../../src/envs/contract/running-episodes.ts'
import type { VectorEnvironment } from '../../../src/envs/contract/types.ts'
import { vectorOfSingles } from '../../../src/envs/javascript/vector.ts'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { findEnvironment, makeEnv, makeVectorEnv } from '../../../src/envs/registry.ts'
import { wrapVector } from '../../../src/envs/wrappers/wrap.ts'
import { imports, withoutGymnasium } from './support.ts'

type Options = Readonly<Record<string, unknown>>

const idOf = (file: string, options: Options) => chooseTask(join(import.meta.dirname, file), options).id
const vectorOf = (file: string, options: Options) => makeVectorEnv(idOf(file, options), 2, { ...options, processes: 1 })
const COSTS = { cost: 0, gap: 1, [`${SUM_PREFIX}cost`]: 3 }

/** The first four episodes: their reported returns, their returns for the learner, and their metrics. */
function played(inner: VectorEnvironment) {
  const vector = wrapVector(inner, [])
  const [returns, learned, infos] = [[], [], []] as [number[], number[], unknown[]]
  const reported = new RunningEpisodes(vector.count, (_, total, __, info) => void [returns.push(total), infos.push(info)])
  const ofLearner = new RunningEpisodes(vector.count, (_, total) => learned.push(total))
  try {
    const out = allocateBuffers(vector)
    vector.reset(1, out.observations)
    while (returns.length < 4) {
      vector.step(new Int32Array(vector.count), out)
      reported.add(vector.rawRewards!, out.terminated, out.truncated, vector.team, (row) => readInfo(vector.finalInfo!(row)))
      ofLearner.add(out.rewards, out.terminated, out.truncated, vector.team)
    }
    return { returns, learned, infos }
  } finally {
    vector.close()
  }
}

function assertUnscaled(inner: VectorEnvironment): void {
  const { returns, learned, infos } = played(inner)
  assert.deepEqual(returns, Array(4).fill(60))
  assert.ok(!learned.includes(60), `the learner got ${learned}`)
  assert.deepEqual(infos, Array(4).fill(COSTS))
}

describe("a task's own returns", { skip: withoutGymnasium() }, () => {
  for (const kind of ['normalised', 'cleanrl'])
    test(`${kind}: the learner gets scaled rewards, and nothing warns of statistics`, () => {
      assertUnscaled(vectorOf('scaled.py', { kind }))
      assert.deepEqual(findEnvironment(idOf('scaled.py', { kind }), { kind }).unsaved, [])
    })

  const EXACT = {
    ...{ frozen: [60, 6], repeated: [60, 6], clipped: [60, 3], fee: [58.5, 1.5] },
    ...{ shaped: [57, 57], 'shaped inside': [57, 3], 'shaped outside': [6, 6], sharpe: [21, 21] },
  }
  for (const [kind, [own, scaled]] of Object.entries(EXACT))
    test(`${kind}: the return is ${own}, and ${scaled} for the learner`, () => {
      const { returns, learned } = played(vectorOf('scaled.py', { kind }))
      assert.deepEqual([returns, learned], [Array(4).fill(own), Array(4).fill(scaled)])
    })

  test('single instances, whose options vary', () => {
    const options = { kind: 'normalised' }
    assertUnscaled(vectorOfSingles('scaled', () => makeEnv(idOf('scaled.py', options), options), { masked: false }))
  })

  const VECTORS = [
    { kind: 'normalised' },
    { kind: 'clipped', library: 'same step', around: 'normalise' },
    { kind: 'normalised', library: 'async' },
    { around: 'normalise' },
    { around: 'clip' },
  ]
  for (const options of VECTORS)
    test(`a vector of Gymnasium: ${JSON.stringify(options)}`, () => assertUnscaled(vectorOf('scaled_vectors.py', options)))

  test('a vector of processes keeps the rewards that its wrappers define', () => {
    assert.deepEqual(played(vectorOf('scaled_vectors.py', { kind: 'shaped', library: 'async' })).returns, Array(4).fill(57))
  })

  test("Stable-Baselines3's VecNormalize", { skip: !imports('stable_baselines3') }, () =>
    assertUnscaled(vectorOf('scaled_vectors.py', { kind: 'clipped', library: 'dummy', around: 'normalise' })),
  )
})

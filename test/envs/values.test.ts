/** The wrappers normaliseValues and screenOutliers, on scripted episodes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/buffers.ts'
import { boxSpace } from '../../src/envs/spaces.ts'
import type { VectorEnvironment } from '../../src/envs/types.ts'
import { valueFacts } from '../../src/envs/wrappers/value-units.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'

interface Script {
  /** Of episode number `episode`. */
  length?(episode: number): number
  readonly terminates?: boolean
  /** `step` counts within the episode, and `total` over all episodes. */
  reward?(step: number, total: number): number
  observed?(step: number, total: number): number
}

/** Runs one scripted row in the wrapper `id`, and returns what came out of each step. */
function played(id: string, script: Script, steps: number, inTraining = true) {
  const { length = () => 4, terminates = false, reward = () => 1, observed = (_, total) => Math.sin(total) } = script
  let [episode, step, total] = [0, 0, 0]
  const inner: VectorEnvironment = {
    ...{ count: 1, observationSpace: boxSpace([2], -Infinity, Infinity), actionSpace: { kind: 'discrete', n: 2 }, close() {} },
    reset: (_, observations) => observations.set([7, observed(0, 0)]),
    step(_, out) {
      out.rewards[0] = reward(++step, ++total)
      const isOver = step === length(episode)
      ;[out.terminated[0], out.truncated[0]] = [Number(isOver && terminates), Number(isOver && !terminates)]
      if (isOver) [episode, step] = [episode + 1, 0]
      out.observations.set([7, observed(step, total)])
    },
  }
  const warnings: string[] = []
  const training = inTraining ? { warn: (finding: string) => void warnings.push(finding) } : null
  const wrapped = wrapVector(inner, [{ id, options: id === 'normaliseValues' ? { gamma: 0.5 } : {} }], [], training)
  const out = allocateBuffers(wrapped)
  wrapped.reset(0, out.observations)
  const rows = Array.from({ length: steps }, () => {
    wrapped.step(Int32Array.of(0), out)
    const end = out.terminated[0] ? 'T' : out.truncated[0] ? 't' : '.'
    return { reward: out.rewards[0]!, raw: wrapped.rawRewards?.[0], observed: out.observations[1]!, end }
  })
  return { rows, warnings, values: wrapped.values!, ends: rows.map(({ end }) => end).join('') }
}

test('rewards are centred only while no episode has terminated before another one', () => {
  const centreOf = (script: Script) => played('normaliseValues', { reward: () => 3, ...script }, 12).values.units().centre
  assert.equal(centreOf({ terminates: true }), 3)
  assert.equal(centreOf({ length: (episode) => 2 + episode }), 3)
  assert.equal(centreOf({ length: (episode) => 2 + episode, terminates: true }), 0)
})

test('where lengths vary, scaled rewards keep the worth of staying alive', () => {
  const { values } = played('normaliseValues', { length: (episode) => 1 + 2 * (episode % 2), terminates: true }, 400)
  // Half of the steps terminate, so the best constant value is 1 / (1 - 0.5 * 0.5).
  const { mean, deviation } = values.units()
  assert.ok(Math.abs(mean - 4 / 3) < 1e-9)
  const rewards = Float32Array.of(1, 1)
  values.scale(rewards, Float32Array.of(0.5, 0), Float64Array.of(1, 1))
  assert.deepEqual(
    [...rewards].map((reward) => (reward * deviation).toFixed(4)),
    ['0.3333', '-0.3333'],
  )
})

test('a time limit terminates only in training, and only where the observation has a clock', () => {
  const clock = { observed: (step: number) => 1 - step / 4 }
  assert.equal(played('normaliseValues', clock, 12).ends, '...t...T...T')
  assert.equal(played('normaliseValues', clock, 12, false).ends, '...t...t...t')
  assert.equal(played('normaliseValues', {}, 12).ends, '...t...t...t')
  // A count that continues across episodes does not tell how many steps are left.
  assert.equal(played('normaliseValues', { observed: (_, total) => total }, 12).ends, '...t...t...t')
  // Faults cut the second and third episodes short.
  assert.equal(played('normaliseValues', { ...clock, length: (episode) => [4, 3, 3, 4][episode]! }, 14).ends, '...t..t..t...T')
})

test('a policy gets what it needs to add the centre back', () => {
  const { values } = played('normaliseValues', { observed: (step) => 1 - step / 4, terminates: true, reward: () => 3 }, 12)
  const statistics = values.moments.map((moments) => moments.all())
  const clock = { index: 1, start: 1, tick: -0.25 }
  assert.deepEqual(valueFacts(statistics, values.options).valueOffset, { mean: 0, centre: 3, gamma: 0.5, length: 4, clock })
})

const spiking = (size: number, at: readonly number[]) => (_: number, total: number) => (at.includes(total) ? size : total % 2)

test('an absurd reward is replaced and named, until it has come for the third time', () => {
  const at = [10, 11, 200, 400, 401]
  const { rows, warnings } = played('screenOutliers', { reward: spiking(-1e9, at) }, 401)
  assert.deepEqual(
    at.map((total) => [rows[total - 1]!.reward, rows[total - 1]!.raw]),
    [0, 0, 0, -1e9, -1e9].map((value) => [value, value]),
  )
  assert.equal(warnings.length, 2)
  assert.match(warnings[0]!, /^gave the reward -1,000,000,000, although all earlier values lay between 0 and 1\./)
  assert.equal(played('screenOutliers', { reward: spiking(-1e9, at) }, 10, false).rows[9]!.reward, -1e9)
})

test('a large reward is cut without a warning and reported whole, and the first reward of a sparse task passes', () => {
  const { rows, warnings } = played('screenOutliers', { reward: spiking(5_000, [10]) }, 10)
  assert.deepEqual([rows[9]!.reward, rows[9]!.raw, warnings], [1_001, 5_000, []])
  assert.equal(played('screenOutliers', { reward: (_, total) => (total === 10 ? 1e6 : 0) }, 10).rows[9]!.reward, 1e6)
})

test('absurd observations that are far apart never become real, and a lasting jump does', () => {
  const at = [10, 2_000, 4_000, 6_000]
  const { rows, warnings } = played('screenOutliers', { observed: spiking(1e9, at) }, 6_000)
  assert.deepEqual([at.map((total) => rows[total - 1]!.observed), warnings.length], [[1, 1, 1, 1], 4])
  assert.match(warnings[0]!, /^gave 1,000,000,000 as element 1 of an observation/)
  const jumped = played('screenOutliers', { observed: (_, total) => (total < 10 ? total % 2 : 1e5) }, 210).rows
  assert.deepEqual([jumped[208]!.observed, jumped[209]!.observed], [1, 1e5])
})

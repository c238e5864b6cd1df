/** The wrappers normaliseValues and screenOutliers, on scripted episodes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { VectorEnvironment } from '../../src/envs/contract/types.ts'
import { valueFacts } from '../../src/envs/wrappers/values/units.ts'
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
      out.finalObservations.set([7, observed(step, 0)])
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

test('truncations at varying steps end the centring, with one hint', () => {
  const { values, warnings, ends } = played('normaliseValues', { length: (episode) => 2 + (episode % 2) }, 50)
  assert.deepEqual([values.units().centre, warnings.length, ends], [0, 1, '.t..t'.repeat(10)])
  assert.match(warnings[0]!, /varying steps, such as 2 and 3\..*report terminated/)
})

test('a time limit stays a truncation, and a hint names an element that is then beyond all its other values', () => {
  const { ends, warnings } = played('normaliseValues', { observed: (step) => 1 - step / 4 }, 40)
  assert.deepEqual([ends, warnings.length], ['...t'.repeat(10), 1])
  assert.match(warnings[0]!, /after 4 steps, when element 1 .* assumes that the task continues/)
  assert.deepEqual(played('normaliseValues', { observed: (step) => step % 4 }, 40).warnings, [])
})

test('a stored policy of early 0.4.0 keeps the length and the clock of its episodes', () => {
  const { values } = played('normaliseValues', { terminates: true }, 40)
  const horizon = { count: 9, mean: Float64Array.of(4, 1, 1, -0.25), m2: new Float64Array(4) }
  const { length, clock } = valueFacts([values.moments[0].all(), values.moments[1].all(), horizon], values.options).valueOffset!
  assert.deepEqual([length, clock], [4, { index: 1, start: 1, tick: -0.25 }])
})

test('a policy gets what it needs to add the centre back', () => {
  const offsetOf = (script: Script) => {
    const { values } = played('normaliseValues', { terminates: true, reward: () => 3, ...script }, 400)
    const { valueOffset } = valueFacts(
      values.moments.map((moments) => moments.all()),
      values.options,
    )
    return JSON.parse(JSON.stringify(valueOffset, (_, value) => (typeof value === 'number' ? Number(value.toFixed(9)) : value)))
  }
  const usual = { mean: 0, centre: 3, gamma: 0.5, length: 4 }
  assert.deepEqual(offsetOf({ observed: (step) => 1 - step / 4 }), { ...usual, clock: { index: 1, start: 1, tick: -0.25 } })
  assert.deepEqual(offsetOf({ observed: (step) => Number(step === 2) }), { ...usual, clock: null, flags: [{ index: 1, steps: 2 }] })
  assert.deepEqual(offsetOf({}), { ...usual, clock: null })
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

/** Episodes have 400 steps. The values of the third are multiplied by `factor` at each step from its tenth on, up to `most`. */
const diverging =
  (factor: number, most = 1e30) =>
  (_: number, total: number) =>
    total >= 810 && total < 1_200 ? Math.max(-most, Math.min(most, factor ** (total - 809))) : total % 2

for (const factor of [1.1, -2, 10]) {
  test(`an episode whose values grow ${factor} times in each step stays near the others, is named once, and widens no range`, () => {
    const script = { length: () => 400, reward: diverging(factor), observed: diverging(factor) }
    const { rows, warnings } = played('screenOutliers', script, 1_600)
    assert.ok(rows.every(({ reward, observed }) => Math.abs(reward) <= 10 && Math.abs(observed) <= 10))
    assert.deepEqual(
      warnings.map((text) => /the reward|element \d/.exec(text)![0]),
      ['element 1', 'the reward'],
    )
    for (const text of warnings) assert.match(text, /lay between 0 and 1\./)
  })
}

test('an absurd reward that lasts for the rest of a long episode does not become real', () => {
  const { rows } = played('screenOutliers', { length: () => 400, reward: diverging(1e9, 1e9) }, 1_600)
  assert.equal(Math.max(...rows.map(({ reward }) => reward)), 1)
})

test('a range that really grows is followed, over episodes and within an endless one', () => {
  const doubling = (step: number, total: number) => step * 2 ** Math.floor(total / 50)
  for (const script of [
    { length: () => 50, observed: doubling },
    { length: () => Infinity, observed: (step: number) => step * step },
  ]) {
    const { rows, warnings } = played('screenOutliers', script, 999)
    assert.deepEqual([rows.at(-1)!.observed, warnings], [script.observed(999 % script.length(), 999), []])
  }
})

test("a goal's first reward passes, also after rewards that rose beyond all earlier ones", () => {
  const approach: Record<number, number> = { 205: 5, 206: 6, 207: 900 }
  const { rows, warnings } = played('screenOutliers', { length: () => 50, reward: (_, total) => approach[total] ?? total % 2 }, 207)
  assert.deepEqual([rows.at(-1)!.reward, warnings], [900, []])
})

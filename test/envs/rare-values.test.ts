/** The statistics of observations and rewards count a rare value in full and a faulty episode hardly at all. Plain sums are the reference. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { BoxSpace, VectorEnvironment } from '../../src/envs/contract/types.ts'
import { type Moments, pooled } from '../../src/envs/wrappers/moments.ts'
import { STEP } from '../../src/envs/wrappers/values/units.ts'
import { type WrappedVector, wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { bounded, usualOf } from '../../src/peer/gossip/statistics.ts'
import { seededRandom } from '../../src/util/random.ts'

const EPISODE_STEPS = 100
const STEPS = 20_000
const WRAPPERS = ['screenOutliers', 'normaliseValues', 'normaliseObservations'].map((id) => ({ id, options: {} }))

const SCALAR = boxSpace([1], -Infinity, Infinity)
/** A Sequence of at most one row, which has one value and the flag that says whether the row is present. */
const SEQUENCE: BoxSpace = {
  ...boxSpace([2], -Infinity, Infinity),
  parts: [{ name: 'things', kind: 'vector', shape: [2], axes: [1, 2], isSequence: true }],
}

/** Plays one row with the default wrappers. `observations` begins with that of the reset, and each step pays its observation's first value. */
function played(observations: readonly (readonly number[])[], observationSpace = SCALAR): WrappedVector {
  let step = 0
  const inner: VectorEnvironment = {
    ...{ count: 1, observationSpace, actionSpace: { kind: 'discrete', n: 2 }, close() {} },
    reset: (_, into) => into.set(observations[0]!),
    step(_, out) {
      out.observations.set(observations[++step]!)
      out.finalObservations.set(observations[step]!)
      out.rewards[0] = observations[step]![0]!
      out.truncated[0] = Number(step % EPISODE_STEPS === 0)
    },
  }
  const wrapped = wrapVector(inner, WRAPPERS, [], { warn() {} })
  const out = allocateBuffers(wrapped)
  wrapped.reset(0, out.observations)
  while (step < observations.length - 1) wrapped.step(Int32Array.of(0), out)
  return wrapped
}

function series(valueAt: (step: number, uniform: number) => number, seed = 1): number[] {
  const random = seededRandom(seed)
  return Array.from({ length: STEPS }, (_, step) => Math.fround(valueAt(step, random.uniform())))
}

const statisticsOf = (values: readonly number[]): Moments =>
  played(values.map((value) => [value]))
    .moments.at(-1)!
    .all()

const deviationIn = ({ count, m2 }: Moments, index = 0): number => Math.sqrt(m2[index]! / count)

const meanOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value) / values.length

function deviationOf(values: readonly number[]): number {
  const mean = meanOf(values)
  return Math.sqrt(meanOf(values.map((value) => (value - mean) ** 2)))
}

function assertNear(actual: number, expected: number, share = 1e-6): void {
  assert.ok(Math.abs(actual - expected) <= share * Math.abs(expected), `${actual} is not ${expected}`)
}

const isRare = (step: number): boolean => step % 1_000 === 550

test('a value that appears in one step of a thousand counts in full, as an observation and as a reward', () => {
  const values = series((step, uniform) => (isRare(step) ? 0.5 + uniform : 0))
  const { moments } = played(values.map((value) => [value]))
  assertNear(deviationIn(moments.at(-1)!.all()), deviationOf(values))
  assertNear(deviationIn(moments[0]!.all(), STEP.reward), deviationOf(values.slice(1)))
})

test('above faint noise, a rare value counts in full from its second episode on', () => {
  const values = series((step, uniform) => (isRare(step) ? 0.5 + uniform : 1e-4 * uniform))
  assertNear(deviationIn(statisticsOf(values)), deviationOf(values.toSpliced(550, 51)))
})

test('the rows of a Sequence that appear in one step of a thousand are normalised with their own mean and deviation', () => {
  const values = series((step, uniform) => (isRare(step) ? 1 + uniform : 0))
  const { scaling } = played(
    values.map((value) => [value, Number(value > 0)]),
    SEQUENCE,
  )
  const [present, row] = [values.filter((value) => value > 0), Float32Array.of(2, 1)]
  scaling!.apply(row)
  assertNear(row[0]!, (2 - meanOf(present)) / deviationOf(present))
})

test("the bound on a guest's statistics leaves its rare values alone", () => {
  const seen = [1, 2].map((seed) => series((_, uniform) => (uniform < 1e-3 ? 1e3 * uniform : 0), seed))
  const [own, guest] = seen.map(statisticsOf) as [Moments, Moments]
  assertNear(deviationIn(pooled([own, bounded(guest, usualOf(own, [guest]), guest)], 1)), deviationOf(seen.flat()), 0.01)
})

for (const scale of [1e-4, 1, 1e4]) {
  const usual = series((_, uniform) => scale * uniform)

  test(`an episode that runs away hardly changes the deviation of values of size ${scale}`, () => {
    for (const factor of [1.2, -2, 10]) {
      const values = usual.map((value, step) => (step > 10_000 && step < 10_100 ? scale * factor ** Math.min(30, step - 10_000) : value))
      assertNear(deviationIn(statisticsOf(values)), deviationOf(usual), 0.02)
    }
  })

  test(`one absurd value, or an episode full of them, does not change the deviation of values of size ${scale}`, () => {
    for (const size of [50, 5e3, 1e9])
      for (const steps of [1, 90]) {
        const values = usual.map((value, step) => (step > 10_000 && step <= 10_000 + steps ? size * scale : value))
        assertNear(deviationIn(statisticsOf(values)), deviationOf(usual), 0.002)
      }
  })

  test(`a lasting change of values of size ${scale} is followed`, () => {
    const values = usual.map((value, step) => (step < 10_000 ? value : 1_000 * value))
    assertNear(deviationIn(statisticsOf(values)), deviationOf(values), 0.02)
  })
}

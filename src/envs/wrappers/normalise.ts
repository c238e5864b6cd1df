/**
 * Normalisation with running statistics, like Gymnasium's NormalizeObservation and NormalizeReward (Andrychowicz et al. 2021 found that
 * both matter for continuous control). The statistics are saved and shared with the network's parameters, because a policy is useless
 * without those it was trained with.
 */

import { isConstant, presentRows, resolveColumns, sampleSize, strideOf, writeSums } from '../contract/columns.ts'
import { type Options, readOptions, requirePositive, wrongOption } from '../contract/options/options.ts'
import { sizeOf } from '../contract/spaces.ts'
import { normalisedSpans } from '../contract/spans.ts'
import type { VectorEnvironment } from '../contract/types.ts'
import { changingObservations, forEnded, type Layer, overlay, type Scaling, type WrapContext } from './layer.ts'
import { RunningMoments } from './moments.ts'

/**
 * The largest magnitude of the mean return after scaling, if normaliseRewards has the option `deferred`. Returns that hardly vary would
 * otherwise be scaled up without bound. [SimbaV2, arXiv 2502.15280]
 */
export const MOST_MEAN_RETURN = 5

/**
 * Subtracts the running mean from observations, divides by the running standard deviation, and clips to +-`clip` (default 10). `epsilon`
 * (default 1e-8) is added to the variance. Each observation updates the statistics before it is normalised; final observations are
 * normalised but not counted. In an observation with several parts, images and parts bounded by 0 and 1 are left unchanged, unless there
 * are no other parts. A table has statistics for each column, and a Sequence's flags and padding are neither counted nor changed. An input
 * that has never varied in the statistics becomes 0, whatever its current value is. The statistics are exact, except that they leave out
 * the rows that screenOutliers marks as `suspect`. With `forCritics`, only the critics' own parts are normalised.
 */
export function normaliseObservations(inner: VectorEnvironment, options: Options, { shared, suspect }: WrapContext): Layer {
  const { clip, epsilon, forCritics } = readOptions('normaliseObservations', options, { clip: 10, epsilon: 1e-8, forCritics: 0 })
  requirePositive('normaliseObservations', { clip, epsilon })
  const { count } = inner
  const { observationSpace } = inner
  const width = sizeOf(observationSpace)
  const spans = normalisedSpans(observationSpace).filter(({ isCriticOnly }) => isCriticOnly || !forCritics)
  const size = sampleSize(spans)
  const hasTables = spans.some(({ rows }) => rows !== undefined)
  const isWholeRow = size === width && !hasTables && !spans.some(({ isCriticOnly }) => isCriticOnly)
  const ofTable = spans.flatMap((span) => Array<boolean>(sampleSize([span])).fill(span.rows !== undefined))
  const moments = shared[0] ?? new RunningMoments(size)
  const mean = new Float64Array(size)
  const scale = new Float64Array(size)
  /** A buffer for the samples that one step adds to the statistics. */
  const counted = new Float64Array(count * size)

  const readMoments = (): void => {
    moments.read(mean, scale)
    if (hasTables) resolveColumns(spans, mean, scale)
    for (let i = 0; i < size; i++) scale[i] = isConstant(mean[i]!, scale[i]!, ofTable[i]) ? 0 : 1 / Math.sqrt(scale[i]! + epsilon)
  }
  /** Adds the rows whose flag is 1 to the statistics, unless they are suspect. Null `flags` mean all rows. */
  const learnFrom = (observations: Float32Array, flags: Uint8Array | null): void => {
    let rows = 0
    if (flags === null && isWholeRow && !suspect?.includes(1)) moments.add(observations, count)
    else {
      for (let row = 0; row < count; row++) {
        if ((flags !== null && flags[row] !== 1) || suspect?.[row] === 1) continue
        let to = rows++ * size
        for (const { from, size: floats, rows: table } of spans) {
          const start = row * width + from
          if (table !== undefined) to = writeSums(observations, start, table, counted, to)
          else {
            counted.set(observations.subarray(start, start + floats), to)
            to += floats
          }
        }
      }
      moments.add(counted, rows)
    }
    readMoments()
  }
  const apply = (values: Float32Array, row: number): void => {
    let i = 0
    for (const { from, size: floats, rows } of spans) {
      const start = row * width + from
      if (rows === undefined) standardise(values, start, floats, mean, scale, i, clip)
      else {
        const [present, stride] = [presentRows(values, start, rows), strideOf(rows)]
        for (let k = 0; k < present; k++) standardise(values, start + k * stride, rows.columns, mean, scale, i, clip)
      }
      i += rows === undefined ? floats : 1 + 2 * rows.columns
    }
  }
  const scaling: Scaling = {
    deferred: false,
    count: (observations) => learnFrom(observations, null),
    apply(observations) {
      // A checkpoint or other peers may have changed the moments since the last step.
      readMoments()
      for (let row = 0; row * width < observations.length; row++) apply(observations, row)
    },
  }
  const applyNow = (values: Float32Array, row: number): void => {
    if (!scaling.deferred) apply(values, row)
  }
  const [low, high] = [observationSpace.low.slice(), observationSpace.high.slice()]
  for (const { from, size: floats } of spans) {
    low.fill(-clip, from, from + floats)
    high.fill(clip, from, from + floats)
  }
  const environment = overlay(
    inner,
    { observationSpace: { ...observationSpace, low, high }, ...changingObservations(inner, applyNow, learnFrom) },
    moments.memory,
  )
  return { environment, moments: [moments], scaling }
}

/**
 * Divides rewards by the running standard deviation of the discounted return (`gamma`, default 0.99), and clips to +-`clip` (default 10).
 * The mean is not subtracted, so no reward changes its sign. `epsilon` (default 1e-8) is added to the variance. With `deferred`, rewards
 * pass unchanged, and the learner scales the stored ones later.
 */
export function normaliseRewards(inner: VectorEnvironment, options: Options, { shared }: WrapContext): Layer {
  let { gamma, clip, epsilon, deferred } = readOptions('normaliseRewards', options, {
    gamma: 0.99,
    clip: 10,
    epsilon: 1e-8,
    deferred: false,
  })
  requirePositive('normaliseRewards', { clip, epsilon })
  if (gamma < 0 || gamma > 1) throw wrongOption('normaliseRewards', 'gamma', `must lie in 0 to 1, but it is ${gamma}`)
  const { count } = inner
  const moments = shared[0] ?? new RunningMoments(1)
  const returns = new Float64Array(count)
  const rawRewards = new Float32Array(count)
  const mean = new Float64Array(1)
  const variance = new Float64Array(1)
  const scaleRewards = (rewards: Float32Array): void => {
    moments.read(mean, variance)
    const least = deferred ? (mean[0]! * mean[0]!) / (MOST_MEAN_RETURN * MOST_MEAN_RETURN) : 0
    const scale = 1 / Math.sqrt(Math.max(variance[0]!, least) + epsilon)
    for (let row = 0; row < rewards.length; row++) rewards[row] = Math.max(-clip, Math.min(clip, rewards[row]! * scale))
  }
  const environment = overlay(
    inner,
    {
      reset(seed, observations) {
        returns.fill(0)
        inner.reset(seed, observations)
      },
      step(actions, out) {
        inner.step(actions, out)
        rawRewards.set(out.rewards)
        for (let row = 0; row < count; row++) returns[row] = returns[row]! * gamma + out.rewards[row]!
        const { absent } = inner.team ?? {}
        const counted = absent?.includes(1) ? returns.filter((_, row) => absent[row] === 0) : returns
        moments.add(counted, counted.length)
        if (!deferred) scaleRewards(out.rewards)
        forEnded(out, (row) => {
          returns[row] = 0
        })
      },
      restarted(flags) {
        for (let row = 0; row < count; row++) if (flags[row] === 1) returns[row] = 0
      },
    },
    [...moments.memory, returns],
  )
  const discount = (value: number): void => {
    gamma = value
  }
  return { environment, moments: [moments], rawRewards, discount, ...(deferred ? { scaleRewards } : {}) }
}

/**
 * Normalises `count` values starting at `at`, with the statistics starting at `first`. This is a top-level function that clips with an
 * `if`, because a closure with Math.max takes twice as long, which matters when replay batches are normalised.
 */
function standardise(
  values: Float32Array,
  at: number,
  count: number,
  mean: Float64Array,
  scale: Float64Array,
  first: number,
  clip: number,
): void {
  for (let k = 0; k < count; k++) {
    const value = (values[at + k]! - mean[first + k]!) * scale[first + k]!
    values[at + k] = value
    if (Math.abs(value) > clip) values[at + k] = value > 0 ? clip : -clip
  }
}

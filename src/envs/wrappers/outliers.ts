/**
 * The wrapper screenOutliers. In training, a reward or observation element that lies far outside all earlier values is replaced before any
 * statistic, replay buffer or network sees it (ranges.ts). Images are not screened, and the rows of a table share the range of each column.
 */
import { packArrays, unpackArrays } from '../contract/memory.ts'
import { refuseOptions } from '../contract/options/options.ts'
import { elementText, spansOf } from '../contract/spans.ts'
import type { VectorEnvironment } from '../contract/types.ts'
import { changingObservations, type Layer, overlay, type Screen, type WrapContext } from './layer.ts'
import { Ranges, rangesOf, type ScreenClock } from './ranges.ts'

/** An observation part with more elements than this counts as an image, and is not screened. */
const MAX_SCREENED_VALUES = 1_024

/**
 * The bounds on the number of steps after which a running episode is screened as if a new episode began, so that its values may keep
 * growing. Within these bounds, the limit is the number of steps that were played before the episode, because the value ranges seen early
 * in a run say little.
 */
const LONG_EPISODE = { least: 100, most: 10_000 }

export function screenOutliers(inner: VectorEnvironment, options: Readonly<Record<string, unknown>>, { training }: WrapContext): Layer {
  refuseOptions('screenOutliers', options)
  if (training === null) return { environment: inner }
  const width = inner.observationSpace.low.length
  const spans = spansOf(inner.observationSpace).filter((span) => span.kind === 'vector' && rangesOf(span) <= MAX_SCREENED_VALUES)
  const clock: ScreenClock = { steps: new Float64Array(1), longestEpisode: new Float64Array(1) }
  const held = new Uint8Array(inner.count)
  const rewards = new Ranges('reward', [{ kind: 'vector', from: 0, size: 1, shape: [1] }], clock, training.warn, held)
  const observations = new Ranges('observation', spans, clock, training.warn, held, (at) => elementText(inner.observationSpace, at))
  const rawRewards = new Float32Array(inner.count)
  /** The step at which each row's episode began. */
  const began = new Float64Array(inner.count)
  const suspect = new Uint8Array(inner.count)
  const changes = changingObservations(inner, (values, row) => {
    observations.screen(values, row * width, row)
    suspect[row] = Number(observations.isSuspect(row))
  })
  const beginEpisode = (row: number): void => {
    clock.longestEpisode[0] = Math.max(clock.longestEpisode[0]!, Math.min(LONG_EPISODE.most, clock.steps[0]! - began[row]!))
    began[row] = clock.steps[0]!
    rewards.beginEpisode(row)
    observations.beginEpisode(row)
  }
  /** The layout of these arrays is part of the environments' state in stored checkpoints. */
  const memory = [clock.steps, ...rewards.memory, ...observations.memory]
  const screen: Screen = {
    saveRanges: () => packArrays([...memory, clock.longestEpisode]),
    restoreRanges(bytes) {
      unpackArrays(bytes, [...memory, clock.longestEpisode])
      // The episodes that are dropped must not count as the longest.
      began.fill(clock.steps[0]!)
      for (let row = 0; row < inner.count; row++) beginEpisode(row)
    },
    began,
    rewards,
    observations,
  }
  const environment = overlay(
    inner,
    {
      ...changes,
      step(actions, out) {
        const now = ++clock.steps[0]!
        held.fill(0)
        changes.step!(actions, out)
        for (let row = 0; row < rawRewards.length; row++) {
          const reward = out.rewards[row]!
          rawRewards[row] = rewards.screen(out.rewards, row, row) ? out.rewards[row]! : reward
          const isLong = now - began[row]! >= Math.min(LONG_EPISODE.most, Math.max(LONG_EPISODE.least, began[row]!))
          if (isLong || (out.terminated[row]! | out.truncated[row]!) !== 0) beginEpisode(row)
        }
      },
    },
    memory,
  )
  return { environment, rawRewards, held, suspect, screen }
}

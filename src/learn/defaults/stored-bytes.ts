/** The memory that one stored observation of a new run takes, and the replay buffer that follows from it. */
import { BYTE_MAX } from '../../envs/contract/limits.ts'
import { isCamera, normalisedSpans, spansOf } from '../../envs/contract/spans.ts'
import type { BoxSpace } from '../../envs/contract/types.ts'
import type { WrapperUse } from '../../envs/wrappers/wrap.ts'
import type { HyperValue } from '../../ports/learner-settings.ts'
import { type PlanarPart, storeBytes } from '../frames/layout.ts'
import { DEFAULT_REPLAY_BYTES, MAX_REPLAY_BYTES } from '../limits.ts'
import { replayBytes } from '../replay/size.ts'
import type { Task } from '../task.ts'
import { measuredIn } from './images.ts'
import { normalisationOf } from './normalisers.ts'

type Values = Readonly<Record<string, HyperValue>>

/** The `buffer_size` of rl-zoo3's entries for Atari. */
const ENTRY_IMAGE_CAPACITY = 100_000

/**
 * The bytes of one observation of the wrapped `space` in a store of frames, by the values that were measured. Undefined unless that is
 * less than its floats take. `raw` is the space without wrappers.
 */
export function observationBytesOf(task: Task, raw: BoxSpace, space: BoxSpace, wrappers: readonly WrapperUse[]): number | undefined {
  const isNormalisedFirst =
    wrappers.some(({ id }) => id === 'normaliseObservations') && normalisationOf(task.algorithm, task.hyperparameters) !== 'deferred'
  const normalised = isNormalisedFirst ? normalisedSpans(space) : []
  const measured = measuredIn(task)
  const valueBytes = ({ index, from, isImage, scaling }: PlanarPart): number => {
    if (normalised.some((span) => from >= span.from && from < span.from + span.size)) return 4
    if (!isImage) return task.survey?.valueBytes?.[index] ?? 4
    // The wrapper `image`, which sets `fills`, takes any type. So its unmeasured values count as bytes only if their bounds say so.
    return measured.valueBytes[index] ?? (scaling?.fills && raw.high[spansOf(raw)[index]!.from] !== BYTE_MAX ? 4 : 1)
  }
  // Without the wrapper `image`, only the measurement knows of frames that the environment stacks. A store finds them all the same.
  const parts = space.parts?.map((part, i) => ({
    ...part,
    ownFrames: part.ownFrames ?? (isCamera(part) ? measured.contents[i]?.pixels?.frames : undefined) ?? 1,
  }))
  const bytes = Math.ceil(storeBytes({ ...space, ...(parts && { parts }) }, 1, valueBytes))
  return bytes < space.low.length * Float32Array.BYTES_PER_ELEMENT ? bytes : undefined
}

/**
 * Lowers the `buffer_size` that an rl-zoo3 entry leaves to Stable-Baselines3's default, if a buffer of that size would be refused.
 * `observationBytes` is the memory of one stored observation.
 */
export function withEntryReplay(values: Values, { isEntry, given = [] }: Task, observationBytes: number): Values {
  const { replayCapacity: capacity, hindsight } = values
  if (!isEntry || typeof capacity !== 'number' || given.includes('replayCapacity')) return values
  if (replayBytes({ capacity, observationBytes, hindsight }) <= MAX_REPLAY_BYTES) return values
  return { ...values, replayCapacity: Math.min(ENTRY_IMAGE_CAPACITY, defaultCapacity(observationBytes)) }
}

/** The most observations in a replay buffer whose size nobody chose. */
export function defaultCapacity(observationBytes: number): number {
  return Math.max(1, Math.floor(DEFAULT_REPLAY_BYTES / observationBytes))
}

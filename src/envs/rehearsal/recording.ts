/**
 * Records seeded random steps of an environment. Three things use such a recording before a run starts: the environment check, the timing
 * of steps, and the rehearsal's plays (plays.ts).
 */

import { digestOf } from '../../util/digest.ts'
import { seededRandom } from '../../util/random.ts'
import { BoundsWatch, type Outside } from '../contents/bounds.ts'
import { ContentsWatch, WATCHED_OBSERVATIONS } from '../contents/contents.ts'
import { ValueBytesWatch } from '../contents/value-bytes.ts'
import type { Contents } from '../contract/content-types.ts'
import { PREFLIGHT_STEPS, PREFLIGHT_STEPS_MS, SURVEY_REPEAT_MS, SURVEY_STEPS, SURVEY_STEPS_MIN } from '../contract/limits.ts'
import { seedsFrom } from '../contract/seeds.ts'
import { openVectors, spansOf } from '../contract/spans.ts'
import type { VectorBuffers, VectorEnvironment } from '../contract/types.ts'
import { type Levels, LevelWatch } from './levels.ts'
import { isUndecided } from './narrow.ts'
import { forMs, type Sample, sampleVector } from './random-play.ts'

type Actions = Int32Array | Float32Array

export const SEED = seedsFrom('rehearsal')

/** The further resets that show how an input varies if it is drawn once in an episode. They must fit into PREFLIGHT_STEPS_MS. */
const MORE_RESETS = 8

/**
 * Shared state may show only in an episode's last reward, and two instances may have the same goal by chance. So the usual steps are
 * followed by further ones until `episodes` have ended, within `steps` and `ms` in all. A patient recording has PREFLIGHT_STEPS_MS.
 */
const WHOLE = { episodes: 8, steps: 1_000, ms: 120 }

export interface Recording {
  readonly sample: Sample
  readonly actions: readonly Actions[]
  /** The number of the vector's first rows that `digests` cover. */
  readonly rows: number
  /** One digest for the result of the reset, and one for each step. */
  readonly digests: readonly number[]
  readonly contents: readonly (Contents | null)[]
  readonly valueBytes: readonly (number | null)[]
  readonly outside: Outside | null
  readonly levels: Levels
  /** The median duration of a vector step divided by the number of rows, in milliseconds. */
  readonly stepMs: number
  /** The number of usual steps. Any further ones (WHOLE) add only their actions and digests. */
  readonly usualSteps: number
  /** Whether an episode ended within the usual steps. */
  readonly endsSoon: boolean
  /** True if the recording has as many steps as it would have had without the option `Recorder.steps`, and with `hasFaulted`. */
  readonly isUsual: boolean
}

export interface Recorder {
  nowMs(): number
  /** Seeded anew before the reset and each step, so that the first instance draws the same numbers whether or not others follow it. */
  readonly chance?: { seed(seed: number): void } | undefined
  /** The most steps to record. The default depends on what must be checked about the observation space. */
  readonly steps?: number
  /** The steps that a slow environment still makes, if they fit into SURVEY_REPEAT_MS. */
  readonly leastSteps?: number
  /**
   * If true, observations with two or three axes (images and tables) are examined for all WATCHED_OBSERVATIONS steps, however long that
   * takes.
   */
  readonly isPatient?: boolean
  /** An earlier recording. The vector's first rows repeat that recording's actions. */
  readonly repeats?: Pick<Recording, 'actions' | 'rows'>
  /** If set, further resets follow the steps, as they otherwise do only where an input calls for them. */
  readonly resetsMore?: true
  /** If given, whole episodes are recorded (WHOLE), as long as this says that the instance has had no fault. */
  readonly hasFaulted?: () => boolean
  /** Called after the first reset. */
  readonly begun?: ((vector: VectorEnvironment, observations: Float32Array, resetMs: number) => void) | undefined
}

/** Resets `vector` with a fixed seed and records random steps. Leaves `vector` open, and passes on its errors. */
export function record(
  vector: VectorEnvironment,
  { nowMs, chance, steps: most, leastSteps = SURVEY_STEPS_MIN, isPatient, repeats, resetsMore, hasFaulted, begun }: Recorder,
): Recording {
  const { observationSpace: space } = vector
  const rows = repeats?.rows ?? vector.count
  const actions: Actions[] = []
  const digests: number[] = []
  const bounds = new BoundsWatch(vector)
  const watch = new ContentsWatch(space)
  const types = new ValueBytesWatch(space)
  const inputs = new LevelWatch(vector)
  const choose = (chosen: Actions) => {
    if (repeats) chosen.set(repeats.actions[actions.length]!)
    actions.push(chosen.slice())
    chance?.seed(actions.length)
  }
  const beganMs = nowMs()
  let [resetMs, usualSteps, episodes, endsSoon] = [0, 0, 0, false]
  const examine = (out: VectorBuffers) => {
    if (digests.length === 0) {
      resetMs = nowMs() - beganMs
      begun?.(vector, out.observations, resetMs)
      inputs.hearReset(out.observations)
    } else inputs.hearStep(out)
    bounds.hear(out)
    if (repeats) return
    watch.hear(out)
    types.hear(out.observations)
  }
  const hear = (out: VectorBuffers) => {
    if (actions.length === usualSteps) examine(out)
    else if (hasFaulted?.()) {
      // A replay that met the same fault would blame the second instance.
      actions.pop()
      return
    }
    if (digests.length > 0 && (vector.team?.over[0] ?? out.terminated[0]! | out.truncated[0]!)) episodes++
    endsSoon ||= episodes > 0 && actions.length === usualSteps
    const ends = [out.rewards, out.terminated, out.truncated].map((values) => Float32Array.from(values.subarray(0, rows)))
    digests.push(digestOf(out.observations.subarray(0, rows * space.low.length), ...ends))
  }
  // Observations with bounds of 0 and 1 will not be normalised, so those bounds are checked for more steps.
  const trusted = openVectors(space).length < spansOf(space).filter(({ kind }) => kind === 'vector').length
  const usual = trusted ? SURVEY_STEPS : watch.wantsMore ? WATCHED_OBSERVATIONS : PREFLIGHT_STEPS
  const steps = repeats?.actions.length ?? most ?? usual
  const [inTime, inLongerTime] = [forMs(PREFLIGHT_STEPS_MS, nowMs), forMs(SURVEY_REPEAT_MS, nowMs)]
  const isWatching = () => most === undefined && watch.wantsMore && (isPatient || watch.needsMore || inLongerTime())
  const isUsualDue = () =>
    [repeats, isPatient && trusted, isWatching(), inTime(), inLongerTime() && actions.length < leastSteps].some(Boolean)
  const inWholeTime = forMs(isPatient ? PREFLIGHT_STEPS_MS : WHOLE.ms, nowMs)
  const lacksEpisodes = () => inWholeTime() && episodes < WHOLE.episodes && actions.length < WHOLE.steps
  const continues = () => {
    const isFurtherDue = lacksEpisodes() && hasFaulted?.() === false
    if (actions.length > usualSteps || usualSteps === steps || !(isUsualDue() || usualSteps === 0)) return isFurtherDue
    usualSteps++
    return true
  }
  const random = seededRandom(7, 'survey', vector.count)
  chance?.seed(0)
  const sample = sampleVector(vector, {
    seed: SEED,
    random,
    steps: hasFaulted ? Math.max(steps, WHOLE.steps) : steps,
    nowMs,
    continues,
    choose,
    hear,
  })
  const hasTime = !repeats && (isPatient || MORE_RESETS * resetMs < PREFLIGHT_STEPS_MS)
  if (hasTime && (resetsMore || (trusted && inputs.levels.inputs.some(isUndecided)))) {
    const observations = new Float32Array(vector.count * space.low.length)
    for (let seed = SEED + 1; seed <= SEED + MORE_RESETS; seed++) {
      vector.reset(seed, observations)
      inputs.hearReset(observations)
    }
  }
  const isUsual = !watch.wantsMore && !lacksEpisodes() && (steps === usual || actions.length < Math.min(steps, usual))
  const stepMs = sample.stepMs / vector.count
  const seen = { contents: repeats ? [] : watch.contents, valueBytes: types.valueBytes, outside: bounds.outside, levels: inputs.levels }
  return { ...seen, sample, actions, rows, digests, stepMs, usualSteps, endsSoon, isUsual }
}

/** Returns the result of `use(vector)`, and closes the vector even if `use` throws. */
export function closing<T>(vector: VectorEnvironment, use: (vector: VectorEnvironment) => T): T {
  try {
    return use(vector)
  } finally {
    vector.close()
  }
}

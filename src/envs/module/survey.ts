/**
 * The survey looks for faults that would spoil a run without raising an error: observations far outside their bounds, instances that
 * interfere with each other, and randomness that the seed does not control. One instance plays a few random steps alone, and then the same
 * steps beside a second instance. The survey never opens more instances at once than the run has.
 */
import { SURVEY_REPEAT_MS, SURVEY_STEPS_MIN, TWIN_EPISODE_MAX_MS } from '../limits.ts'
import { hasSequence, MAX_ROWS_OPTION, maxRowsIn } from '../max-rows.ts'
import type { Options } from '../options.ts'
import { SEPARATE_RANDOM } from '../python/tasks/options.ts'
import { findEnvironment, makeVectorEnv } from '../registry.ts'
import { sourceOf } from '../source.ts'
import type { VectorEnvironment } from '../types.ts'
import type { Reach } from '../wrappers/actions.ts'
import type { Outside } from './bounds.ts'
import type { Contents } from './contents.ts'
import { hasWideActions, REACH_STEPS, usefulReach } from './reach.ts'
import { closing, type Recorder, type Recording, record, SEED } from './recording.ts'
import { forMs } from './sample.ts'
import { surveyedMaxRows } from './survey-rows.ts'
import { areTwins, halvesAgree } from './twins.ts'

export interface Survey {
  /** The observation element farthest outside its bounds, or null if all were inside. */
  readonly outside: Outside | null
  /**
   * Why the same seed and actions gave different steps. `state`: instances interfere with each other. `global random`: they share only
   * Python's global generators. `unseeded`: even a single instance does not repeat. Null if the steps were the same, or were not compared.
   */
  readonly differs: 'state' | 'global random' | 'unseeded' | null
  /** Whether instances with different seeds play the same sequence of different episodes. */
  readonly identical?: boolean
  /** One entry per observation part; null for a one-dimensional part. */
  readonly contents?: readonly (Contents | null)[]
  /**
   * The `maxRows` that the survey chose, and with which the other findings were made. Set only if the observation has a Sequence and the
   * options gave no `maxRows`.
   */
  readonly maxRows?: number
  /**
   * The distance from 0 (or from the bound nearest to 0) within which continuous actions should explore at first. Set only if their bounds
   * are far wider than is useful (reach.ts).
   */
  readonly reach?: Reach
  /** The duration of one step in milliseconds. */
  readonly stepMs: number
  /** Set if an episode ended during the survey's few steps. */
  readonly endsSoon?: true
  /**
   * The episodes' time limit in steps. Set only if the run's step budget covers so few episodes that the number of instances must be
   * limited.
   */
  readonly episodeSteps?: number
  /**
   * The default number of instances, if it should differ from the usual number. It is higher if asynchronous instances mostly wait, and
   * lower if the step budget would otherwise not let each instance finish an episode.
   */
  readonly environments?: number
}

export interface Surveying {
  /** The number of instances that the run has. */
  readonly instances: number
  /**
   * `brief` does not play the steps a second time if the run has one instance, the user supplied a vector environment, or the environment
   * is slow. `repeat` always plays the steps again.
   */
  readonly depth: 'brief' | 'repeat'
  nowMs(): number
}

/** The recording of one instance. `tookMs` includes the instance's creation. */
export type Alone = Recording & { readonly tookMs: number; readonly reach?: Reach | undefined }

/**
 * The time allowed for the search for the useful range of wide continuous actions (reach.ts), in milliseconds. An environment that is too
 * slow for this keeps its whole action range. With long episodes or many action dimensions, the search may take twice as long.
 */
const REACH_MS = 8_000

/**
 * How many more times the instances of a JavaScript environment must interfere with each other before shared state is reported. An
 * environment that only makes one unseeded coin toss is then wrongly reported once in 500 starts.
 */
const CONFIRMATIONS = 3

/**
 * Whether the survey can use `recording`, which was made of the given vector environment, instead of playing its own steps with a single
 * instance.
 */
export function servesSurvey(recording: Recording, { observationSpace, actionSpace }: VectorEnvironment): boolean {
  return recording.isUsual && !hasSequence(observationSpace) && !hasWideActions(actionSpace)
}

/** Runs the survey, and passes on the environment's errors. If only a second instance fails, the error's data has `besideOthers`. */
export function surveyEnvironment(id: string, options: Options, how: Surveying): Survey {
  const { nowMs } = how
  const [beganMs, isPatient] = [nowMs(), how.depth === 'repeat']
  const first = makeVectorEnv(id, 1, options, QUIET)
  if (hasSequence(first.observationSpace) && maxRowsIn(options) === undefined) {
    const maxRows = surveyedMaxRows(first, { seed: SEED, nowMs, continues: isPatient ? () => true : forMs(SURVEY_REPEAT_MS, nowMs) })
    return { ...surveyEnvironment(id, { ...options, [MAX_ROWS_OPTION]: maxRows }, how), maxRows }
  }
  const alone = closing(first, () => {
    const recording = record(first, { nowMs, isPatient })
    const hasTime = isPatient || REACH_STEPS * recording.sample.stepMs < REACH_MS
    return {
      ...recording,
      reach: hasTime ? usefulReach(first, { seed: SEED, nowMs, ...(!isPatient && { continues: forMs(2 * REACH_MS, nowMs) }) }) : undefined,
    }
  })
  return surveyRecorded(id, options, how, { ...alone, tookMs: nowMs() - beganMs })
}

/** Completes the survey, given the recording `alone` of a single instance's random steps. */
export function surveyRecorded(id: string, options: Options, { instances, depth, nowMs }: Surveying, alone: Alone): Survey {
  const found = {
    outside: alone.outside,
    contents: alone.contents,
    stepMs: alone.stepMs,
    identical: false,
    ...(alone.sample.lengths.length > 0 && { endsSoon: true as const }),
    ...(alone.reach && { reach: alone.reach }),
  }
  const repeats = (count: number, more: Options = {}, begun?: Recorder['begun']) => {
    const vector = makeVectorEnv(id, count, { ...options, ...more }, QUIET)
    const { digests } = closing(vector, () => record(vector, { nowMs, repeats: alone, begun }))
    return digests.every((digest, step) => digest === alone.digests[step])
  }
  // A user's own vector environment is not tried with a second row, because its rows may legitimately share one random stream.
  const spec = findEnvironment(id, options)
  const triesPair = instances > 1 && (sourceOf(id).inPython ? spec.vector : spec.makeVector) === undefined
  if (depth === 'brief' && (!triesPair || alone.tookMs > SURVEY_REPEAT_MS)) return { ...found, differs: null }
  if (!triesPair) return { ...found, differs: repeats(1) ? null : 'unseeded' }
  // The two test instances share a process if any two instances of the run would.
  const placed = sourceOf(id).inPython ? { processes: Number(options.processes ?? 1) >= instances ? 2 : 1 } : {}
  let wereCompared = false
  const compare: Recorder['begun'] = (pair, observations, firstResetMs) => {
    const { resetMs = firstResetMs / 2 } = spec
    wereCompared = halvesAgree(observations) && 2 * resetMs + SURVEY_STEPS_MIN * pair.count * alone.stepMs < TWIN_EPISODE_MAX_MS
    if (!wereCompared) return
    found.identical = areTwins(pair, observations, alone.stepMs, nowMs)
    pair.reset(SEED, observations)
  }
  // `compare` plays extra episodes, and an instance may carry state over from them. That looks like state shared between instances, so a
  // mismatch after `compare` is confirmed with new instances and without `compare`.
  if (repeats(2, placed, compare) || (wereCompared && repeats(2, placed))) return { ...found, differs: null }
  if (!repeats(1)) return { ...found, differs: 'unseeded' }
  if (sourceOf(id).inPython) return { ...found, differs: repeats(2, { ...placed, [SEPARATE_RANDOM]: true }) ? 'global random' : 'state' }
  // A few steps may draw from Math.random only once, and so may repeat by chance. The comparison is therefore made several times.
  for (let again = 0; again < CONFIRMATIONS; again++) if (!repeats(1) || repeats(2)) return { ...found, differs: 'unseeded' }
  return { ...found, differs: 'state' }
}

/**
 * A fault handler that reports nothing. With it, an instance that throws is silently recreated, because a run would survive such a fault
 * too.
 */
const QUIET = { first: 0, tell: () => undefined }

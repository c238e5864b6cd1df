/**
 * The survey looks for faults that would spoil a run without raising an error: observations far outside their bounds, instances that
 * interfere with each other, and randomness that the seed does not control. One instance plays a few random steps alone, and then the same
 * steps beside a second instance. The survey never opens more instances at once than the run has.
 */
import { digestOf } from '../../util/digest.ts'
import { seededRandom } from '../../util/random.ts'
import { PREFLIGHT_STEPS, PREFLIGHT_STEPS_MS, SURVEY_REPEAT_MS, SURVEY_STEPS, SURVEY_STEPS_MIN, TWIN_EPISODE_MAX_MS } from '../limits.ts'
import { hasSequence, MAX_ROWS_OPTION, maxRowsIn } from '../max-rows.ts'
import type { Options } from '../options.ts'
import { SEPARATE_RANDOM } from '../python/tasks/options.ts'
import { findEnvironment, makeVectorEnv } from '../registry.ts'
import { sourceOf } from '../source.ts'
import type { VectorBuffers, VectorEnvironment } from '../types.ts'
import { openVectors, spansOf } from '../wrappers/spans.ts'
import { BoundsWatch, type Outside } from './bounds.ts'
import { type Contents, ContentsWatch, WATCHED_OBSERVATIONS } from './contents.ts'
import { REACH_STEPS, usefulReach } from './reach.ts'
import { forMs, sampleVector } from './sample.ts'
import { surveyedMaxRows } from './survey-rows.ts'
import { areTwins, halvesAgree } from './twins.ts'

type Actions = Int32Array | Float32Array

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
  /** The default `maxRows`, with which the other findings were made. Set if the observation has a Sequence and the options gave none. */
  readonly maxRows?: number
  /** Set if the bounds of continuous actions are far wider than is useful (reach.ts). */
  readonly reach?: number
  /** Milliseconds of one step. */
  readonly stepMs: number
  /** The default number of instances, if they wait side by side for so long that more than the usual number pay. */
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

const SEED = 7

/** The most milliseconds for the steps that look for the useful range of wide actions. A slower environment keeps its whole range. */
const REACH_MS = 8_000

/** How often a module's shared state must show again. An environment that tosses one coin is then blamed once in 500 starts. */
const CONFIRMATIONS = 3

/** Passes on the environment's errors. If only a second instance fails, the error's data has `besideOthers`. */
export function surveyEnvironment(id: string, options: Options, { instances, depth, nowMs }: Surveying): Survey {
  const beganMs = nowMs()
  const first = makeVectorEnv(id, 1, options, QUIET)
  if (hasSequence(first.observationSpace) && maxRowsIn(options) === undefined) {
    const maxRows = surveyedMaxRows(first, {
      seed: SEED,
      nowMs,
      continues: depth === 'repeat' ? () => true : forMs(SURVEY_REPEAT_MS, nowMs),
    })
    return { ...surveyEnvironment(id, { ...options, [MAX_ROWS_OPTION]: maxRows }, { instances, depth, nowMs }), maxRows }
  }
  const alone = play(first, { nowMs, depth }, null)
  const found = {
    outside: alone.outside,
    contents: alone.contents,
    stepMs: alone.stepMs,
    identical: false,
    ...(alone.reach && { reach: alone.reach }),
  }
  const repeats = (count: number, more: Options = {}, begun?: Begun) => {
    const { digests } = play(makeVectorEnv(id, count, { ...options, ...more }, QUIET), { nowMs, depth }, alone, begun)
    return digests.every((digest, step) => digest === alone.digests[step])
  }
  // A user's own vector environment is not tried with a second row, because its rows may legitimately share one random stream.
  const spec = findEnvironment(id, options)
  const hasCompany = instances > 1 && (sourceOf(id).inPython ? spec.vector : spec.makeVector) === undefined
  if (depth === 'brief' && (!hasCompany || nowMs() - beganMs > SURVEY_REPEAT_MS)) return { ...found, differs: null }
  if (!hasCompany) return { ...found, differs: repeats(1) ? null : 'unseeded' }
  // The two test instances share a process if any two instances of the run would.
  const placed = sourceOf(id).inPython ? { processes: Number(options.processes ?? 1) >= instances ? 2 : 1 } : {}
  let wereCompared = false
  const compare: Begun = (pair, observations, firstResetMs) => {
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
  // A few steps may draw from Math.random only once, and so repeat by chance.
  for (let again = 0; again < CONFIRMATIONS; again++) if (!repeats(1) || repeats(2)) return { ...found, differs: 'unseeded' }
  return { ...found, differs: 'state' }
}

/**
 * A fault handler that reports nothing. With it, an instance that throws is silently recreated, because a run would survive such a fault
 * too.
 */
const QUIET = { first: 0, tell: () => undefined }

/** The record of one pass of the survey. `rows` and `digests` cover only the vector's first instance. */
interface Played {
  readonly actions: readonly Actions[]
  readonly rows: number
  /** One digest for the result of the reset, and one for each step. */
  readonly digests: readonly number[]
  readonly contents: readonly (Contents | null)[]
  readonly reach: number | undefined
  readonly outside: Outside | null
  readonly stepMs: number
}

/** Called after a vector's first reset. */
type Begun = (vector: VectorEnvironment, observations: Float32Array, resetMs: number) => void

/** Plays one pass and closes `vector`. If `before` is given, the vector's first instance repeats its actions. */
function play(vector: VectorEnvironment, { nowMs, depth }: Omit<Surveying, 'instances'>, before: Played | null, begun?: Begun): Played {
  try {
    const { observationSpace: space } = vector
    const rows = before?.rows ?? vector.count
    const actions: Actions[] = []
    const digests: number[] = []
    const bounds = new BoundsWatch(vector)
    const watch = new ContentsWatch(space)
    const choose = (chosen: Actions) => {
      if (before !== null) chosen.set(before.actions[actions.length]!)
      actions.push(chosen.slice())
    }
    const beganMs = nowMs()
    const hear = (out: VectorBuffers) => {
      if (digests.length === 0) begun?.(vector, out.observations, nowMs() - beganMs)
      bounds.hear(out)
      if (before === null) watch.hear(out)
      const ends = [out.rewards, out.terminated, out.truncated].map((values) => Float32Array.from(values.subarray(0, rows)))
      digests.push(digestOf(out.observations.subarray(0, rows * space.low.length), ...ends))
    }
    // Observations with bounds of 0 and 1 will not be normalised, so those bounds are checked for more steps.
    const trusted = openVectors(space).length < spansOf(space).filter(({ kind }) => kind === 'vector').length
    const steps = before?.actions.length ?? (trusted ? SURVEY_STEPS : watch.wantsMore ? WATCHED_OBSERVATIONS : PREFLIGHT_STEPS)
    const [inTime, inLongerTime] = [forMs(PREFLIGHT_STEPS_MS, nowMs), forMs(SURVEY_REPEAT_MS, nowMs)]
    const isWatching = () => watch.wantsMore && (depth === 'repeat' || inLongerTime())
    const continues = () => [before !== null, isWatching(), inTime(), inLongerTime() && actions.length < SURVEY_STEPS_MIN].includes(true)
    const random = seededRandom(SEED, 'survey', vector.count)
    const { stepMs } = sampleVector(vector, { seed: SEED, random, steps, nowMs, continues, choose, hear })
    const hasTime = before === null && (depth === 'repeat' || REACH_STEPS * stepMs < REACH_MS)
    const reach = hasTime ? usefulReach(vector, { seed: SEED, nowMs }) : undefined
    return { actions, rows, reach, digests, contents: watch.contents, outside: bounds.outside, stepMs: stepMs / vector.count }
  } finally {
    vector.close()
  }
}

/**
 * What would make a run learn nothing, or something else, without any error: observations far outside their bounds, instances that disturb each
 * other, chance that no seed reaches. An instance plays a few random steps alone, and the same steps again beside a second one. No more instances
 * are open at once than the run has.
 */
import { digestOf } from '../../util/digest.ts'
import { seededRandom } from '../../util/random.ts'
import { PREFLIGHT_STEPS, PREFLIGHT_STEPS_MS, SURVEY_REPEAT_MS, SURVEY_STEPS, SURVEY_STEPS_MIN, TWIN_EPISODE_MAX_MS } from '../limits.ts'
import { SEPARATE_RANDOM } from '../python/tasks/options.ts'
import { findEnvironment, makeVectorEnv } from '../registry.ts'
import { sourceOf } from '../source.ts'
import type { VectorBuffers, VectorEnvironment } from '../types.ts'
import { openVectors, spansOf } from '../wrappers/spans.ts'
import { BoundsWatch, type Outside } from './bounds.ts'
import { type Contents, ContentsWatch, WATCHED_OBSERVATIONS } from './contents.ts'
import { forMs, sampleVector } from './sample.ts'
import { areTwins, halvesAgree } from './twins.ts'

type Options = Readonly<Record<string, unknown>>
type Actions = Int32Array | Float32Array

export interface Survey {
  /** What lay farthest outside its bounds; null: nothing did. */
  readonly outside: Outside | null
  /**
   * Why the same seed and actions gave other steps. `state`: instances disturb each other; `global random`: they share only Python's global
   * generators; `unseeded`: an instance differs from itself. null: they did not, or it was not tried.
   */
  readonly differs: 'state' | 'global random' | 'unseeded' | null
  /** Whether instances with different seeds play the same sequence of different episodes. */
  readonly identical?: boolean
  /** By part of the observation; null for a vector. */
  readonly contents?: readonly (Contents | null)[]
  /** Milliseconds of one step. */
  readonly stepMs: number
}

export interface Surveying {
  /** How many the run has. */
  readonly instances: number
  /** `brief`: an environment that is slow to start is played once; `repeat`: also a single instance is played twice. */
  readonly depth: 'brief' | 'repeat'
  nowMs(): number
}

const SEED = 7

/** Throws what the environment throws; with `besideOthers` in its data where only a second instance fails. */
export function surveyEnvironment(id: string, options: Options, { instances, depth, nowMs }: Surveying): Survey {
  const beganMs = nowMs()
  const alone = play(makeVectorEnv(id, 1, options, QUIET), { nowMs, depth }, null)
  const found = { outside: alone.outside, contents: alone.contents, stepMs: alone.stepMs, identical: false }
  const repeats = (count: number, more: Options = {}, begun?: Begun) => {
    const { digests } = play(makeVectorEnv(id, count, { ...options, ...more }, QUIET), { nowMs, depth }, alone, begun)
    return digests.every((digest, step) => digest === alone.digests[step])
  }
  // The rows of a module's own vector form may well draw from one stream.
  const hasCompany = instances > 1 && (sourceOf(id).inPython || findEnvironment(id, options).makeVector === undefined)
  if (depth === 'brief' && (!hasCompany || nowMs() - beganMs > SURVEY_REPEAT_MS)) return { ...found, differs: null }
  if (!hasCompany) return { ...found, differs: repeats(1) ? null : 'unseeded' }
  // The two share a process if any two of the run do.
  const placed = sourceOf(id).inPython ? { processes: Number(options.processes ?? 1) >= instances ? 2 : 1 } : {}
  let wereCompared = false
  const compare: Begun = (pair, observations, firstResetMs) => {
    const { resetMs = firstResetMs / 2 } = findEnvironment(id, options)
    wereCompared = halvesAgree(observations) && 2 * resetMs + SURVEY_STEPS_MIN * pair.count * alone.stepMs < TWIN_EPISODE_MAX_MS
    if (!wereCompared) return
    found.identical = areTwins(pair, observations, alone.stepMs, nowMs)
    pair.reset(SEED, observations)
  }
  // What an instance keeps from the compared episodes is not shared state, so new instances decide.
  if (repeats(2, placed, compare) || (wereCompared && repeats(2, placed))) return { ...found, differs: null }
  if (!repeats(1)) return { ...found, differs: 'unseeded' }
  return { ...found, differs: sourceOf(id).inPython && repeats(2, { ...placed, [SEPARATE_RANDOM]: true }) ? 'global random' : 'state' }
}

/** A fault that a run survives is not the survey's to tell. */
const QUIET = { first: 0, tell: () => undefined }

/** Of the first instance of a vector. */
interface Played {
  readonly actions: readonly Actions[]
  readonly rows: number
  /** Of what the reset and each step gave. */
  readonly digests: readonly number[]
  readonly contents: readonly (Contents | null)[]
  readonly outside: Outside | null
  readonly stepMs: number
}

/** Called after a vector's first reset. */
type Begun = (vector: VectorEnvironment, observations: Float32Array, resetMs: number) => void

/** Closes `vector`. Its first instance takes the actions of `before`, where that is given. */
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
    // Bounds of 0 and 1 decide against normalising, so they get a longer look.
    const trusted = openVectors(space).length < spansOf(space).filter(({ kind }) => kind === 'vector').length
    const steps = before?.actions.length ?? (trusted ? SURVEY_STEPS : watch.wantsMore ? WATCHED_OBSERVATIONS : PREFLIGHT_STEPS)
    const [inTime, inLongerTime] = [forMs(PREFLIGHT_STEPS_MS, nowMs), forMs(SURVEY_REPEAT_MS, nowMs)]
    const isWatching = () => watch.wantsMore && (depth === 'repeat' || inLongerTime())
    const goOn = () => [before !== null, isWatching(), inTime(), inLongerTime() && actions.length < SURVEY_STEPS_MIN].includes(true)
    const random = seededRandom(SEED, 'survey', vector.count)
    const { stepMs } = sampleVector(vector, { seed: SEED, random, steps, nowMs, goOn, choose, hear })
    return { actions, rows, digests, contents: watch.contents, outside: bounds.outside, stepMs: stepMs / vector.count }
  } finally {
    vector.close()
  }
}

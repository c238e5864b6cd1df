/**
 * The plays of a rehearsal (rehearsal.ts). One instance plays random steps alone. A new instance then repeats those steps, alone or beside
 * a second one. Each play closes its instances, and passes on the environment's errors.
 */

import type { Offsets } from '../../ports/files.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { Outside } from '../contents/bounds.ts'
import type { Contents } from '../contract/content-types.ts'
import { SURVEY_REPEAT_MS, SURVEY_STEPS_MIN, TWIN_EPISODE_MAX_MS } from '../contract/limits.ts'
import { hasSequence, MAX_ROWS_OPTION, maxRowsIn } from '../contract/options/max-rows.ts'
import { OFFSETS, offsetsIn } from '../contract/options/offsets.ts'
import type { Options } from '../contract/options/options.ts'
import type { BoxSpace, FaultTeller, VectorEnvironment } from '../contract/types.ts'
import { UNHEARD } from '../host/supervisor.ts'
import { sourceOf } from '../identity/source.ts'
import { isOwnVector, makeInstances } from '../placement.ts'
import { readBridgeOptions, SEPARATE_RANDOM } from '../python/tasks/options.ts'
import { findEnvironment, makeVectorEnv, takesTurns } from '../registry.ts'
import type { Reach } from '../wrappers/actions.ts'
import { doubtedInputs, OFFSETS_MAX, offsetsFor, type Rounded, roundedInput, sortedInputs } from './coarse.ts'
import { hiddenDelay } from './delay.ts'
import type { Levels } from './levels.ts'
import { type NarrowPart, narrowParts } from './narrow.ts'
import { forMs } from './random-play.ts'
import { hasWideActions, REACH_STEPS, usefulReach } from './reach.ts'
import { closing, type Recorder, type Recording, record, SEED } from './recording.ts'
import { surveyedMaxRows } from './rows.ts'
import { areTwins, halvesAgree } from './twins.ts'

/** A `brief` rehearsal keeps to its time limits. A `thorough` one gives the same result on any machine, and also looks at randomness. */
export type Depth = 'brief' | 'thorough'

/** What one instance shows. */
export interface Findings {
  /** The observation element farthest outside its bounds, or null if all were inside. */
  readonly outside: Outside | null
  /** One entry per observation part; null for a one-dimensional part. */
  readonly contents?: readonly (Contents | null)[]
  /** For each part of the observation, the bytes that one of its values needs, or null for a small part. */
  readonly valueBytes?: readonly (number | null)[]
  /** The observation parts with a signal that a network would hardly notice without a normaliser. Absent if there are none. */
  readonly narrow?: readonly NarrowPart[]
  /** The lowest and the highest value that each input of the vector parts had, by its index in the flat observation. */
  readonly ranges?: readonly (readonly [element: number, low: number, high: number])[]
  /** The offsets with which the other findings were made. Set only if float32 would round a signal away, and the options gave none. */
  readonly offsets?: Offsets
  /** An input whose signal float32 rounds away although offsets were tried. */
  readonly rounded?: Rounded
  /** The `maxRows` with which the other findings were made. Set only if the observation has a Sequence and the options gave none. */
  readonly maxRows?: number
  /**
   * The distance from 0 (or from the bound nearest to 0) within which continuous actions should explore at first. Set only if their bounds
   * are far wider than is useful (reach.ts).
   */
  readonly reach?: Reach
  /** The duration of one step in milliseconds. */
  readonly stepMs: number
  /** Set if an episode ended during the few steps. */
  readonly endsSoon?: true
}

/** The play of one instance, with what a replay needs. */
export interface Alone {
  readonly findings: Findings
  readonly recording: Pick<Recording, 'actions' | 'digests' | 'rows' | 'usualSteps'>
  /** The play's duration, including the instance's creation. */
  readonly tookMs: number
  /** Whether the instance threw or crashed, and was created again. */
  readonly hadFaults: boolean
  /** Whether the play had too few steps to show that instances are independent. */
  readonly isTooSlow: boolean
  /** Whether the user supplied a vector environment. */
  readonly isVector: boolean
  readonly inPython: boolean
  /** Whether the instance may have drawn from global random generators, of which each instance has its own in a rehearsal. */
  readonly mayUseChance: boolean
}

export interface Replay {
  /** Where a second instance plays meanwhile: in the same process and thread, in its own, or nowhere. */
  readonly beside: 'together' | 'apart' | null
  /** If set, the first instance is placed as `beside` says, and the second is left out. */
  readonly isSingle?: true
  /** If set, the two instances are also compared with each other (twins.ts). */
  readonly seeksTwins?: true
  /** If set, the instances share the global random generators as they do in training. */
  readonly sharesChance?: true
  /** If set, a call has the run's time-out, and not a few times what it took alone. */
  readonly isPatient?: true
}

export interface Replayed {
  readonly repeats: boolean
  /** Whether at least the usual steps repeated, which come before those that only complete whole episodes. */
  readonly beginsAlike: boolean
  readonly identical: boolean
}

/** What the plays need from their thread. */
export interface Player {
  nowMs(): number
  /** Absent in a thread that also runs the user's program, whose Math.random is left alone. */
  readonly chance?: Chance
}

/** Control of Math.random, which lets an environment that draws from it repeat its steps. */
export interface Chance {
  seed(seed: number): void
  /** Whether any number has been drawn since the first call of `seed`. */
  isUsed(): boolean
}

/**
 * The time allowed for the search for the useful range of wide continuous actions (reach.ts), in milliseconds. An environment that is too
 * slow for this keeps its whole action range. With long episodes or many action dimensions, the search may take twice as long.
 */
const REACH_MS = 8_000

/** A call beside a second instance counts as hung after `ms` plus `times` what it took alone. A wrong guess only costs the instances their sharing. */
const HUNG_AFTER = { ms: 3_000, times: 5 }

/** The time for one call of an instance in a thread of its own, in milliseconds. The instance has had the same time alone. */
const THREAD_HUNG_MS = 10_000

/** The fewest steps that can show instances to be independent. An environment has fewer if a step takes more than 50 ms. */
const PROVING_STEPS = 10

/** Whether the quick check's `recording` of `vector` can stand for the play of one instance. */
export function servesRehearsal(recording: Recording, { observationSpace, actionSpace }: VectorEnvironment): boolean {
  const isDoubted = doubtedInputs(recording.levels).length > 0
  return recording.isUsual && !isDoubted && !hasSequence(observationSpace) && !hasWideActions(actionSpace)
}

/** Calls `make` with the same global random numbers in every play. */
export function madeAlike(id: string, options: Options, { chance }: Player, make: () => VectorEnvironment): VectorEnvironment {
  // The first question about a module may create an instance of its own, which must not take any of those numbers.
  takesTurns(id, options)
  chance?.seed(-1)
  return make()
}

/** The options that the environment must get beside its given ones to play as it did for these findings. */
export function addedOptions({ maxRows, offsets }: Findings): Options {
  return { ...(maxRows !== undefined && { [MAX_ROWS_OPTION]: maxRows }), ...(offsets && { [OFFSETS]: offsets }) }
}

export function playAlone(id: string, given: Options, depth: Depth, player: Player): Alone {
  const { alone, levels, space } = playRounded(id, given, depth, player)
  const options = { ...given, ...addedOptions(alone.findings) }
  const { offsets, rounded } = playExact(id, options, levels, space, { ...player, isPatient: depth === 'thorough' })
  if (offsets === undefined) return rounded ? { ...alone, findings: { ...alone.findings, rounded } } : alone
  const shifted = playRounded(id, { ...options, [OFFSETS]: offsets }, depth, player).alone
  const { maxRows } = alone.findings
  return { ...shifted, findings: { ...shifted.findings, offsets, ...(maxRows !== undefined && { maxRows }) } }
}

/** Finds out, in a further instance if `levels` give a reason, whether float32 rounds a signal away (coarse.ts). */
function playExact(
  id: string,
  options: Options,
  levels: Levels,
  space: BoxSpace,
  player: Player & { readonly isPatient: boolean },
): Pick<Findings, 'offsets' | 'rounded'> {
  const { storedSpaces, makeVector } = findEnvironment(id, options)
  // A TypeScript vector environment writes float32 itself.
  if (makeVector !== undefined) return {}
  const declaredCoarse =
    storedSpaces !== undefined && !/float64|int32|int64/.test(JSON.stringify(storedSpaces.map((role) => role.observation)))
  const doubted = doubtedInputs(levels, declaredCoarse)
  if (doubted.length === 0) return {}
  const tried = new Map(offsetsIn(options))
  for (const { input, first } of doubted) tried.set(input, (tried.get(input) ?? 0) + first)
  const make = () => makeVectorEnv(id, 1, { ...options, [OFFSETS]: [...tried] }, UNHEARD)
  const fine = closing(madeAlike(id, options, player, make), (vector) => record(vector, { ...player, resetsMore: true }))
  const { mended, lost } = sortedInputs(doubted, fine.levels)
  if (lost[0] !== undefined) return { rounded: roundedInput(lost[0], space, 'far apart') }
  if (mended[0] === undefined) return {}
  const offsets = offsetsFor(mended, levels, space)
  const why = OFFSETS in options ? 'inherited' : space.roles ? 'roles' : offsets.length > OFFSETS_MAX ? 'too many' : null
  return why === null ? { offsets } : { rounded: roundedInput(mended[0], space, why) }
}

function playRounded(id: string, options: Options, depth: Depth, player: Player): { alone: Alone; levels: Levels; space: BoxSpace } {
  const { nowMs } = player
  const [beganMs, isPatient] = [nowMs(), depth === 'thorough']
  let hadFaults = false
  const tell = () => {
    hadFaults = true
  }
  const first = madeAlike(id, options, player, () => makeVectorEnv(id, 1, options, { first: 0, tell }))
  if (hasSequence(first.observationSpace) && maxRowsIn(options) === undefined) {
    const maxRows = surveyedMaxRows(first, { seed: SEED, nowMs, continues: isPatient ? () => true : forMs(SURVEY_REPEAT_MS, nowMs) })
    const { alone, ...seen } = playRounded(id, { ...options, [MAX_ROWS_OPTION]: maxRows }, depth, player)
    return { ...seen, alone: { ...alone, findings: { ...alone.findings, maxRows } } }
  }
  return closing(first, () => {
    // Asynchronous instances gain most from sharing a thread, in which many can wait at once, so a slow one gets the time for a proof.
    const least = findEnvironment(id, options).isRemote && { leastSteps: PROVING_STEPS }
    const recording = record(first, { ...player, isPatient, hasFaulted: () => hadFaults, ...least })
    const alone = aloneOf(id, options, recording, { ...player, tookMs: nowMs() - beganMs, hadFaults }, depth)
    const hasTime = isPatient || REACH_STEPS * recording.sample.stepMs < REACH_MS
    const reach = hasTime && usefulReach(first, { seed: SEED, nowMs, ...(!isPatient && { continues: forMs(2 * REACH_MS, nowMs) }) })
    const seen = { levels: recording.levels, space: first.observationSpace }
    return { ...seen, alone: reach ? { ...alone, findings: { ...alone.findings, reach } } : alone }
  })
}

export function aloneOf(
  id: string,
  options: Options,
  recording: Recording,
  play: Pick<Alone, 'tookMs' | 'hadFaults'> & Pick<Player, 'chance'>,
  depth: Depth,
): Alone {
  const { outside, contents, valueBytes, stepMs, endsSoon, actions, digests, rows, usualSteps } = recording
  const narrow = narrowParts(recording.levels)
  const ranges = recording.levels.inputs.map(({ input, low, high }) => [input, low, high] as const)
  return {
    findings: { outside, contents, valueBytes, stepMs, ranges, ...(narrow.length > 0 && { narrow }), ...(endsSoon && { endsSoon }) },
    recording: { actions, digests, rows, usualSteps },
    tookMs: play.tookMs,
    hadFaults: play.hadFaults,
    mayUseChance: sourceOf(id).inPython || play.chance?.isUsed() === true,
    isTooSlow: depth === 'brief' && actions.length < PROVING_STEPS,
    isVector: isOwnVector(id, options),
    inPython: sourceOf(id).inPython,
  }
}

/** The steps for which a new instance hides its actions (delay.ts). */
export function playDelay(id: string, options: Options, player: Player): number {
  const made = madeAlike(id, options, player, () => makeVectorEnv(id, 1, options, UNHEARD))
  return closing(made, (vector) => hiddenDelay(vector, SEED, () => player.chance?.seed(SEED)))
}

/** Repeats the steps of `alone` in a new instance. A hung call throws an error whose data has `stalled`, a clause. */
export function playAgain(id: string, given: Options, alone: Alone, replay: Replay, player: Player): Replayed {
  const { beside, isSingle, sharesChance, seeksTwins } = replay
  const { nowMs, chance } = sharesChance ? { ...player, chance: undefined } : player
  const { stepMs } = alone.findings
  const own = { ...given, ...addedOptions(alone.findings) }
  const options = alone.inPython ? { ...own, ...inPython(id, own, alone, replay) } : own
  const environment = { id, sharing: beside === 'apart' ? 'shared' : 'independent' } as const
  const played = (begun?: Recorder['begun']): Omit<Replayed, 'identical'> => {
    const make = () => makeInstances(environment, beside === null || isSingle ? 1 : 2, options, faultsOf(alone))
    const vector = madeAlike(id, own, { nowMs, ...(chance && { chance }) }, make)
    const { digests } = closing(vector, () => record(vector, { nowMs, chance, repeats: alone.recording, begun }))
    // In other threads Math.random cannot be seeded, so the steps of a module that draws from it say nothing there.
    const saysNothing = beside === 'apart' && chance?.isUsed() === true
    const differsAt = saysNothing ? -1 : digests.findIndex((digest, step) => digest !== alone.recording.digests[step])
    return { repeats: differsAt < 0, beginsAlike: differsAt < 0 || differsAt > alone.recording.usualSteps }
  }
  let [wereCompared, identical] = [false, false]
  const compare: Recorder['begun'] = (pair, observations, firstResetMs) => {
    const { resetMs = firstResetMs / 2 } = findEnvironment(id, own)
    wereCompared = halvesAgree(observations) && 2 * resetMs + SURVEY_STEPS_MIN * pair.count * stepMs < TWIN_EPISODE_MAX_MS
    if (!wereCompared) return
    identical = areTwins(pair, observations, stepMs, nowMs)
    chance?.seed(0)
    pair.reset(SEED, observations)
  }
  // `compare` plays extra episodes, and an instance may carry state over from them. That looks like state shared between instances, so a
  // mismatch after `compare` is confirmed with new instances and without `compare`.
  const first = played(seeksTwins && compare)
  return { ...(!first.repeats && wereCompared ? played() : first), identical }
}

/** The bridge's options for a replay. */
function inPython(id: string, options: Options, { tookMs, findings }: Alone, { sharesChance, isPatient }: Replay): Options {
  const { maxEpisodeSteps: _, ...rest } = options
  const { startTimeoutMs, stepTimeoutMs } = readBridgeOptions(id, rest)
  const limit = (usualMs: number, aloneMs: number) => Math.min(usualMs, Math.ceil(HUNG_AFTER.ms + HUNG_AFTER.times * aloneMs))
  const callMs = Math.max(findings.stepMs, findEnvironment(id, options).resetMs ?? 0)
  const limits = { startTimeoutMs: limit(startTimeoutMs, tookMs), stepTimeoutMs: limit(stepTimeoutMs, callMs) }
  return { processes: 1, [SEPARATE_RANDOM]: !sharesChance, ...(!isPatient && limits) }
}

/** Ends a replay at its first hang or fault. Faults pass if the instance had them alone too, because a run would survive those. */
function faultsOf({ hadFaults }: Alone): FaultTeller {
  return {
    first: 0,
    hangMs: THREAD_HUNG_MS,
    tell(message, { silentMs } = {}) {
      const data = silentMs === undefined ? {} : { stalled: `a step or reset gave no answer for ${silentMs} ms` }
      if (silentMs !== undefined || !hadFaults) throw new GrapevineError('environment_failed', 'local', message.split(';')[0]!, data)
    },
  }
}

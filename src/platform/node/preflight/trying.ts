/** The checks of an environment that run in a preflight thread: a quick one before a run, and a full one for `envs --check`. */

import { existsSync } from 'node:fs'
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { isFar, outsideText } from '../../../envs/contents/bounds.ts'
import { CHECK_STEPS, LONG_EPISODE_MS, LONG_EPISODE_STEPS, PREFLIGHT_STEPS, PREFLIGHT_STEPS_MS } from '../../../envs/contract/limits.ts'
import { choicesOf } from '../../../envs/contract/spaces.ts'
import { type CallTime, stepCostOf } from '../../../envs/contract/step-cost.ts'
import type { FaultFacts, FaultTeller, VectorBuffers } from '../../../envs/contract/types.ts'
import { mayProbe } from '../../../envs/host/grants.ts'
import { UNHEARD } from '../../../envs/host/supervisor.ts'
import { sourceOf } from '../../../envs/identity/source.ts'
import { noMoverTexts } from '../../../envs/javascript/adapting/turns.ts'
import type { Glance } from '../../../envs/loading/glance.ts'
import { packagesOf } from '../../../envs/loading/sources.ts'
import { findEnvironment, goalsOf, makeEnv, makeVectorEnv, takesTurns } from '../../../envs/registry.ts'
import { adviceOn } from '../../../envs/rehearsal/check/advice.ts'
import { checkEnvironment, maskHint } from '../../../envs/rehearsal/check/check.ts'
import { seedingHint, unsavedTexts } from '../../../envs/rehearsal/check/findings.ts'
import { whyFormsDiffer } from '../../../envs/rehearsal/check/forms.ts'
import { type Alone, aloneOf, type Depth, madeAlike, type Player, servesRehearsal } from '../../../envs/rehearsal/plays.ts'
import { forMs, type Sample, sampleVector } from '../../../envs/rehearsal/random-play.ts'
import { closing, record, SEED } from '../../../envs/rehearsal/recording.ts'
import { imageOf } from '../../../envs/wrappers/image.ts'
import { holesProblem, imagesIn } from '../../../learn/defaults/images.ts'
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { seededRandom } from '../../../util/random.ts'
import type { Stage } from '../clients/progress.ts'
import type { Preflight } from './result.ts'
import { timedVector, warmUp } from './timed.ts'

export interface Trying extends Player {
  /** The value of --env. */
  readonly path: string
  readonly options: Readonly<Record<string, unknown>>
  enter(stage: Stage): void
}

/** `alone` turns the recorded steps into the rehearsal's first play. It is absent if they cannot serve as that. */
export type Tried = Preflight & Pick<Glance, 'glimpse'> & { readonly alone?: ((depth: Depth) => Alone) | undefined }

/** The quick check, which steps the environment as a run would. A fault that a run would recover from is not a problem here. What may be a real system is only reset. */
export function tryOut(id: string, trying: Trying): Tried {
  const isUntouched = !mayProbe()
  try {
    trying.enter('make')
    const isGame = takesTurns(id, trying.options)
    const goals = goalsOf(id, trying.options)
    if (sourceOf(id).kind === 'module') warmUp()
    // Time a two-player game for longer. Its first moves are slow enough to make worker threads look worthwhile, although most games then
    // take microseconds a move.
    let hadFaults = false
    const seen = stepped(id, trying, 1, isUntouched ? 0 : isGame ? CHECK_STEPS : PREFLIGHT_STEPS, () => {
      hadFaults = true
    })
    const { masked, stepMs, times, saves, rows, tookMs } = seen
    const { maxEpisodeSteps, isRemote } = findEnvironment(id, trying.options)
    const cost = stepCostOf(times, maxEpisodeSteps, process.platform)
    return {
      id,
      problems: [],
      masked,
      ...(isGame ? { players: 2 } : {}),
      ...(goals && { goals }),
      ...(isUntouched ? { glimpse: { contents: seen.contents, valueBytes: seen.valueBytes } } : { stepMs }),
      saves,
      agents: rows,
      cost,
      ...(seen.servesRehearsal && { alone: (depth: Depth) => aloneOf(id, trying.options, seen, { ...trying, tookMs, hadFaults }, depth) }),
      ...(isRemote && { isRemote, cost: cost && { ...cost, waitsTogether: true } }),
    }
  } catch (error) {
    return { id, problems: [problemOf(error, trying.path)], masked: false }
  }
}

/** The part of the full check that follows the rehearsal. It lists all problems and gives advice. `instances` may be stepped in one process. */
export function examine(id: string, trying: Trying, instances: number): Preflight {
  const { path, options, enter } = trying
  let seen: ReturnType<typeof stepped>
  const faults: (FaultFacts & { readonly message: string })[] = []
  try {
    seen = stepped(id, trying, instances, CHECK_STEPS, (message, facts) => faults.push({ ...facts, message }))
    enter('check')
  } catch (error) {
    enter('check')
    // The contract check (`problemsOf`) tests single instances against the environment interface. That check would add nothing if the
    // user's own function threw, or in Python, whose server has checked the results.
    const found =
      error instanceof GrapevineError && !sourceOf(id).inPython && error.data.besideOthers !== true && error.code !== 'game'
        ? problemsOf(id, options, PREFLIGHT_STEPS, 1)
        : []
    return { id, problems: found.length > 0 ? found : [problemOf(error, path)], masked: false }
  }
  const { stepMs, masked, actionSpace, observationSpace, outside } = seen
  const steps = Math.min(CHECK_STEPS, Math.ceil(PREFLIGHT_STEPS_MS / stepMs))
  // In Python, the contract check (`problemsOf`) would only meet the same fault again.
  const found = sourceOf(id).inPython && faults.length > 0 ? [] : problemsOf(id, options, steps, instances)
  const [fault] = faults
  const isMove = fault?.isRaised === true && !masked && choicesOf(actionSpace) > 0
  const images = imagesIn(observationSpace, actionSpace, seen.contents)
  const problems = [
    ...(found.length > 0 || fault === undefined ? found : [fault.message, ...(isMove ? [maskHint('info["action_mask"]')] : [])]),
    ...[holesProblem(observationSpace, seen.contents, images) ?? []].flat(),
  ]
  const read = images.reduce((space, image) => imageOf(space, image.options).space, observationSpace)
  const { maxEpisodeSteps } = { maxEpisodeSteps: findEnvironment(id, options).maxEpisodeSteps, ...options } as {
    maxEpisodeSteps: number | null
  }
  const isEndless = problems.length === 0 && seen.sample.lengths.length === 0 && maxEpisodeSteps === null
  const sample = isEndless ? untilAnEnd(id, trying) : seen.sample
  const unsaved = unsavedTexts(findEnvironment(id, options))
  const goalFault = goalsOf(id, options)?.fault
  const notes = [
    ...unsaved,
    ...(goalFault ? [`Hindsight replay is not possible: ${goalFault}.`] : []),
    ...noMoverTexts(id),
    ...(outside === null
      ? []
      : [`Observations lie ${isFar(outside) ? 'far' : 'slightly'} outside their bounds (${outsideText(outside)}); widen the bounds.`]),
  ]
  return {
    id,
    // Mention unsaved state first: statistics that carry over between episodes look like unseeded randomness.
    problems: problems.length === 0 ? problems : [...unsaved, ...problems],
    masked,
    ...(findEnvironment(id, options).isRemote && { isRemote: true }),
    ...(sample.handovers === undefined ? {} : { players: 2 }),
    seen: { stepMs, episodes: sample.returns.length, returnMean: mean(sample.returns), lengthMean: mean(sample.lengths) },
    advice: [...notes, ...adviceOn(sample, { actionSpace, observationSpace: read, maxEpisodeSteps, stepMs }), ...uncovered(path)],
  }
}

/** Records and times some random steps in a vector environment, as training would create it. */
function stepped(id: string, trying: Trying, rows: number, steps: number, tell: FaultTeller['tell']) {
  const { options, enter, nowMs, chance } = trying
  enter('make')
  const beganMs = nowMs()
  const made = madeAlike(id, options, trying, () => makeVectorEnv(id, rows, options, { first: 0, tell }))
  return closing(made, (vector) => {
    enter('reset')
    const timed = timedVector(vector, findEnvironment(id, options).isRemote)
    const recording = record(timed.vector, { steps, nowMs, chance, begun: () => enter('step') })
    const { actionSpace, observationSpace, actionMasks, count } = vector
    const times = timed.times()
    return {
      ...recording,
      actionSpace,
      observationSpace,
      masked: actionMasks !== undefined,
      stepMs: medianMs(times.steps) / count,
      times,
      tookMs: nowMs() - beganMs,
      saves: vector.saveState !== undefined,
      servesRehearsal: servesRehearsal(recording, vector),
    }
  })
}

/** Plays one instance until its first episode ends, with much higher limits on steps and time. */
function untilAnEnd(id: string, { options, nowMs }: Trying): Sample {
  return closing(makeVectorEnv(id, 1, options, UNHEARD), (vector) => {
    let ended = false
    const hear = (out: VectorBuffers) => {
      ended = (vector.team?.over[0] ?? out.terminated[0]! | out.truncated[0]!) !== 0
    }
    const inTime = forMs(LONG_EPISODE_MS, nowMs)
    const random = seededRandom(SEED, 'trial')
    return sampleVector(vector, { seed: SEED, random, steps: LONG_EPISODE_STEPS, nowMs, continues: () => !ended && inTime(), hear })
  })
}

function problemsOf(id: string, options: Readonly<Record<string, unknown>>, steps: number, instances: number): readonly string[] {
  const { maxEpisodeSteps: _, ...rest } = options
  const spec = findEnvironment(id, options)
  const problems = checkEnvironment(() => spec.make(rest), steps, sourceOf(id).inPython ? seedingHint(id) : undefined)
  // Comparing `make` with `makeVector` needs two instances at once.
  if (problems.length > 0 || spec.makeVector === undefined || sourceOf(id).bundled || instances < 2) return problems
  const [vector, single] = [makeVectorEnv(id, 1, options), makeEnv(id, options)]
  const why = whyFormsDiffer(vector, single, SEED, seededRandom(SEED, 'forms'))
  vector.close()
  single.close()
  return why === null ? [] : [`What makeVector makes, which training uses, is another environment than that of make: ${why}.`]
}

function problemOf(error: unknown, path: string): string {
  if (!(error instanceof GrapevineError)) return `making it threw "${messageOf(error)}"${placeHint(error, path)}.`
  return typeof error.data.problem === 'string' ? `${error.data.problem}.` : error.message
}

/** A hint for a missing file that was looked up in the working directory but exists beside the module. Empty for any other error. */
function placeHint(error: unknown, path: string): string {
  const { code, path: missing } = error as NodeJS.ErrnoException
  if (code !== 'ENOENT' || missing === undefined || isAbsolute(missing)) return ''
  const folder = dirname(resolve(path))
  if (!existsSync(join(folder, missing))) return ''
  return `, for a relative path begins where the command is typed; read new URL('${missing}', import.meta.url), which lies beside the module, or start from ${folder}`
}

/** Advice about the packages that an environment imports, which the digest that peers compare does not cover. */
function uncovered(path: string): string[] {
  const names = packagesOf(path)
  if (names.length === 0) return []
  return [`Peers compare the files of this environment, but not ${names.join(', ')}, which it imports: let all have the same.`]
}

function medianMs(times: readonly CallTime[]): number {
  return times.map(([wallMs]) => wallMs).sort((one, other) => one - other)[Math.floor(times.length / 2)] ?? 0
}

function mean(values: readonly number[]): number | null {
  return values.length === 0 ? null : values.reduce((sum, value) => sum + value, 0) / values.length
}

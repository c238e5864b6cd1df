/**
 * The contract check behind `grapevine envs --check`. It plays an environment with random actions that the masks allow, and describes each
 * problem in a sentence. No two instances are open at once. The check is deterministic: the same factory gives the same result.
 */
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import { seededRandom } from '../../../util/random.ts'
import { isFar, outsideText, worstOutside } from '../../contents/bounds.ts'
import { CHECK_PROBLEMS_MAX, CHECK_STEPS } from '../../contract/limits.ts'
import { choicesOf, randomActions, whyOutside } from '../../contract/spaces.ts'
import type { Environment, ResetResult } from '../../contract/types.ts'
import { isOver } from '../../javascript/wrappers/variant.ts'
import { firstDifference, type Played } from '../sample/compare.ts'
import type { Frame } from '../sample/play.ts'

const SEED = 7

const SAVING = 'saveState() or restoreState()'

const OUTSIDE = 'returned an observation outside observationSpace'

/** The hint for an environment without action masks whose step throws. `place` names where a mask would go. */
export function maskHint(place: string): string {
  return `Where the rules forbid an action, say so in ${place}, with true for each one that is allowed: then it is never taken.`
}

/**
 * Returns one sentence per problem that `steps` random steps reveal in the environment from `factory`, or an empty list. Never throws.
 * `seeding` replaces the TypeScript-specific advice at the end of the messages about seeding.
 */
export function checkEnvironment(factory: () => Environment, steps = CHECK_STEPS, seeding?: string): string[] {
  const problems = new Problems()
  const environment = problems.attempt('The factory', factory)
  if (environment === undefined) return problems.found
  if ((environment.saveState === undefined) !== (environment.restoreState === undefined))
    problems.add('saveState() and restoreState() belong together: offer both or neither.')
  const first = play(environment, steps, problems)
  const isPlayable = problems.found.length === 0
  if (isPlayable && differ(first, play(environment, steps, problems)))
    problems.add(
      seeding === undefined
        ? 'After reset({ seed }) with the same seed the episodes differ; keep all chance in a stream that reset seeds.'
        : `After a reset with the same seed the episodes differ; ${seeding}.`,
    )
  const saved = problems.found.length === 0 ? problems.attempt(SAVING, () => playFromSaved(environment, steps)) : undefined
  if (environment.render !== undefined) checkPicture(environment, problems)
  problems.attempt('close()', () => environment.close())
  const other = isPlayable ? problems.attempt('The factory, called again,', factory) : undefined
  if (other === undefined) return problems.found
  if (differ(first, play(other, steps, problems)))
    problems.add(`Two environments with the same seed differ; ${seeding ?? 'share no state between them and use no Math.random'}.`)
  if (saved !== undefined && problems.found.length === 0 && problems.attempt(SAVING, () => goesOnAsSaved(other, saved)) === false)
    problems.add('After restoreState() the environment does not continue as the saved one does; save everything that matters.')
  problems.attempt('close()', () => other.close())
  return problems.found
}

/** Collects problem messages without duplicates. */
class Problems {
  readonly found: string[] = []
  /** True if the last failure was an exception from the environment's own code, false if Grapevine rejected a result. */
  thrown = false

  add(sentence: string): void {
    if (this.found.length < CHECK_PROBLEMS_MAX && !this.found.includes(sentence)) this.found.push(sentence)
  }

  /** Returns the result of `run`. If `run` throws, records the error as a problem and returns undefined. */
  attempt<T>(what: string, run: () => T): T | undefined {
    try {
      return run()
    } catch (error) {
      this.thrown = !(error instanceof GrapevineError)
      // The message of a GrapevineError is already a full sentence.
      this.add(this.thrown ? `${what} threw "${messageOf(error)}".` : messageOf(error))
      return undefined
    }
  }
}

/** Plays `steps` random steps, resetting as needed. Returns all observations and rewards, for comparison with another play. */
function play(environment: Environment, steps: number, problems: Problems): Played {
  const random = seededRandom(SEED, 'check')
  const seen = { episodes: [] as { readonly frames: Frame[] }[] }
  let last: Float32Array | undefined
  let mask: unknown
  const see = (where: string, { observation, info, team }: ResetResult, results: Frame = {}): void => {
    checkObservation(where, environment, observation, team?.present, last, problems)
    const player = environment.players === 2 && { player: [info.player as number] }
    seen.episodes.at(-1)!.frames.push({ observation: Array.from(observation), ...results, ...player })
    last = observation
    mask = info.actionMask
  }
  const begin = (seed?: number): boolean => {
    const begun = problems.attempt('reset()', () => environment.reset(seed === undefined ? {} : { seed }))
    seen.episodes.push({ frames: [] })
    if (begun !== undefined) see('reset()', begun)
    return begun !== undefined
  }
  if (!begin(SEED)) return seen
  for (let i = 0; i < steps; i++) {
    const action = randomActions(environment, mask, random)
    const before = typeof action === 'number' ? action : action.slice()
    const result = problems.attempt('step()', () => environment.step(action))
    if (result === undefined) {
      if (i > 0 && problems.thrown && mask === undefined && choicesOf(environment.actionSpace) > 0)
        problems.add(maskHint('info.actionMask'))
      return seen
    }
    if (typeof action !== 'number' && action.some((value, k) => value !== (before as Float32Array)[k]))
      problems.add('step() changed the array of the action; copy it first.')
    see('step()', result, { reward: [result.taskReward ?? result.reward], ended: [Number(result.terminated || result.truncated)] })
    if ((result.terminated || result.truncated) && !begin()) return seen
  }
  return seen
}

/** Checks an observation that holds the rows of all agents. */
function checkObservation(
  where: string,
  { observationSpace, agents = 1 }: Environment,
  observation: Float32Array,
  present: Uint8Array | undefined,
  last: Float32Array | undefined,
  problems: Problems,
): void {
  const width = observation.length / agents
  for (let i = 0; i < agents; i++) {
    // An absent agent's row holds only a placeholder.
    if (present?.[i] === 0) continue
    const row = observation.subarray(i * width, (i + 1) * width)
    const outside = worstOutside(observationSpace, row)
    // An observation slightly outside its bounds is not a problem. The caller mentions it in a note.
    const why = outside === null ? whyOutside(observationSpace, row) : isFar(outside) ? outsideText(outside) : null
    if (why !== null && !problems.found.some((problem) => problem.includes(OUTSIDE))) problems.add(`${where} ${OUTSIDE}: ${why}.`)
  }
  if (observation === last) problems.add(`${where} returned the very array that it returned before; return a new one each time.`)
}

interface Saved {
  readonly state: Uint8Array
  readonly steps: readonly { readonly action: number | Float32Array; readonly observation: Float32Array; readonly reward: number }[]
}

/**
 * Saves a state in the middle of an episode, and records the steps that follow. Undefined if the environment cannot save its state, or its
 * episode ends after one step.
 */
function playFromSaved(environment: Environment, steps: number): Saved | undefined {
  if (environment.saveState === undefined) return undefined
  const random = seededRandom(SEED, 'save')
  const { info } = environment.reset({ seed: SEED })
  let result = environment.step(randomActions(environment, info.actionMask, random))
  if (isOver(result)) return undefined
  const saved = { state: environment.saveState().slice(), steps: [] as Saved['steps'][number][] }
  while (saved.steps.length < steps && !isOver(result)) {
    const action = randomActions(environment, result.info.actionMask, random)
    result = environment.step(action)
    saved.steps.push({ action, observation: result.observation.slice(), reward: result.reward })
  }
  return saved
}

function goesOnAsSaved(environment: Environment, { state, steps }: Saved): boolean {
  environment.reset({ seed: SEED + 1 })
  environment.restoreState!(state)
  const again: (typeof steps)[number][] = []
  for (const { action } of steps) {
    const result = environment.step(action)
    again.push({ action, observation: result.observation.slice(), reward: result.reward })
    if (isOver(result)) break
  }
  const played = (all: typeof steps) => ({
    episodes: [{ frames: all.map(({ observation, reward }) => ({ observation: Array.from(observation), reward: [reward] })) }],
  })
  return again.length === steps.length && !differ(played(steps), played(again))
}

function checkPicture(environment: Environment, problems: Problems): void {
  const picture = problems.attempt('render()', () => environment.render!())
  if (picture === undefined) return
  if (!(picture.left < picture.right && picture.bottom < picture.top && Array.isArray(picture.shapes)))
    problems.add('render() must return a frame: { left, right, bottom, top, background, shapes } with left < right and bottom < top.')
}

function differ(one: Played, other: Played): boolean {
  return firstDifference(one, other) !== null
}

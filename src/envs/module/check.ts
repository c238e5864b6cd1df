/**
 * Does an environment keep the contract? Plays it with random actions, those that its masks allow, and says in words what is wrong: what
 * `grapevine envs --check` prints. No two instances are open at once. Pure: the same factory gives the same answer.
 */
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { CHECK_PROBLEMS_MAX, CHECK_STEPS } from '../limits.ts'
import { choicesOf, randomActions, whyOutside } from '../spaces.ts'
import type { Environment, ResetResult, StepResult } from '../types.ts'
import { isFar, outsideText, worstOutside } from './bounds.ts'

const SEED = 7

const SAVING = 'saveState() or restoreState()'

const OUTSIDE = 'returned an observation outside observationSpace'

/** Of an environment without masks that fails in a step. */
export function maskHint(place: string): string {
  return `Where the rules forbid an action, say so in ${place}, with true for each one that is allowed: then it is never taken.`
}

/** One sentence for each thing that is wrong with what `factory` makes, as far as `steps` show it; empty when nothing is. Never throws. `seeding`: how
 * sentences about chance end, where TypeScript's words do not fit. */
export function checkEnvironment(factory: () => Environment, steps = CHECK_STEPS, seeding?: string): string[] {
  const problems = new Problems()
  const environment = problems.attempt('The factory', factory)
  if (environment === undefined) return problems.found
  if ((environment.saveState === undefined) !== (environment.restoreState === undefined))
    problems.add('saveState() and restoreState() belong together: offer both or neither.')
  const first = play(environment, steps, problems)
  const isPlayable = problems.found.length === 0
  if (isPlayable && !same(first, play(environment, steps, problems)))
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
  if (!same(first, play(other, steps, problems)))
    problems.add(`Two environments with the same seed differ; ${seeding ?? 'share no state between them and use no Math.random'}.`)
  if (saved !== undefined && problems.found.length === 0 && problems.attempt(SAVING, () => goesOnAsSaved(other, saved)) === false)
    problems.add('After restoreState() the environment does not continue as the saved one does; save everything that matters.')
  problems.attempt('close()', () => other.close())
  return problems.found
}

/** Collects sentences, each once. */
class Problems {
  readonly found: string[] = []
  /** Whether the last that failed threw by itself, rather than gave what cannot be used. */
  thrown = false

  add(sentence: string): void {
    if (this.found.length < CHECK_PROBLEMS_MAX && !this.found.includes(sentence)) this.found.push(sentence)
  }

  /** What `run` returns, or undefined after noting what it threw. */
  attempt<T>(what: string, run: () => T): T | undefined {
    try {
      return run()
    } catch (error) {
      this.thrown = !(error instanceof GrapevineError)
      // What is ours is a sentence already.
      this.add(this.thrown ? `${what} threw "${messageOf(error)}".` : messageOf(error))
      return undefined
    }
  }
}

/** A few hundred random steps over as many episodes as fit; returns what was seen, for comparison. */
function play(environment: Environment, steps: number, problems: Problems): number[] {
  const random = seededRandom(SEED, 'check')
  const seen: number[] = []
  let last: Float32Array | undefined
  let mask: unknown
  const see = (where: string, { observation, info, team }: ResetResult): void => {
    checkObservation(where, environment, observation, team?.present, last, problems)
    seen.push(...observation)
    if (environment.players === 2) seen.push(info.player as number)
    last = observation
    mask = info.actionMask
  }
  const begin = (seed?: number): boolean => {
    const begun = problems.attempt('reset()', () => environment.reset(seed === undefined ? {} : { seed }))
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
    see('step()', result)
    seen.push(result.reward)
    if ((result.terminated || result.truncated) && !begin()) return seen
  }
  return seen
}

/** Of all agents at once. */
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
    // An agent that is not in the game has zeros, whatever the bounds are.
    if (present?.[i] === 0) continue
    const row = observation.subarray(i * width, (i + 1) * width)
    const outside = worstOutside(observationSpace, row)
    // Slightly outside is a note of the caller's, and no problem.
    const why = outside === null ? whyOutside(observationSpace, row) : isFar(outside) ? outsideText(outside) : null
    if (why !== null && !problems.found.some((problem) => problem.includes(OUTSIDE))) problems.add(`${where} ${OUTSIDE}: ${why}.`)
  }
  if (observation === last) problems.add(`${where} returned the very array that it returned before; return a new one each time.`)
}

interface Saved {
  readonly state: Uint8Array
  readonly steps: readonly { readonly action: number | Float32Array; readonly observation: Float32Array; readonly reward: number }[]
}

/** A state in the middle of an episode, and what followed; undefined where it offers none. */
function playFromSaved(environment: Environment, steps: number): Saved | undefined {
  if (environment.saveState === undefined) return undefined
  const random = seededRandom(SEED, 'save')
  const { info } = environment.reset({ seed: SEED })
  let result = environment.step(randomActions(environment, info.actionMask, random))
  if (over(result)) return undefined
  const saved = { state: environment.saveState().slice(), steps: [] as Saved['steps'][number][] }
  while (saved.steps.length < steps && !over(result)) {
    const action = randomActions(environment, result.info.actionMask, random)
    result = environment.step(action)
    saved.steps.push({ action, observation: result.observation.slice(), reward: result.reward })
  }
  return saved
}

function goesOnAsSaved(environment: Environment, { state, steps }: Saved): boolean {
  environment.reset({ seed: SEED + 1 })
  environment.restoreState!(state)
  return steps.every(({ action, observation, reward }) => {
    const result = environment.step(action)
    return same(result.observation, observation) && result.reward === reward
  })
}

function checkPicture(environment: Environment, problems: Problems): void {
  const picture = problems.attempt('render()', () => environment.render!())
  if (picture === undefined) return
  if (!(picture.left < picture.right && picture.bottom < picture.top && Array.isArray(picture.shapes)))
    problems.add('render() must return a frame: { left, right, bottom, top, background, shapes } with left < right and bottom < top.')
}

function over({ terminated, truncated }: StepResult): boolean {
  return terminated || truncated
}

function same(a: ArrayLike<number>, b: ArrayLike<number>): boolean {
  return a.length === b.length && Array.prototype.every.call(a, (value: number, i: number) => Object.is(value, b[i]))
}

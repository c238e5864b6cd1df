/** The part of the rehearsal that finds out whether instances may share a process or a thread. They may only once that is shown. */
import type { Sharing } from '../../ports/files.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import type { Alone, Replay, Replayed } from './plays.ts'
import type { Rehearsing, Stage } from './stage.ts'

export interface Independence {
  /** Absent if the run has only one instance. */
  readonly sharing?: Sharing
  /** What a second instance did to the first, as a clause. Set if `sharing` is `shared` or `exclusive`. */
  readonly clash?: string
  /**
   * Set if the same seed and actions gave other steps. With `global`, instances only draw from Python's global generators, which a run
   * seeds. A brief rehearsal does not look for this.
   */
  readonly randomness?: 'global' | 'unseeded'
  /** Whether instances with different seeds play the same sequence of different episodes. */
  readonly identical?: boolean
}

/**
 * How many more times two instances must disturb each other before a run is refused for that. An environment that only makes one unseeded
 * coin toss is then wrongly refused once in 500 starts.
 */
const CONFIRMATIONS = 3

/** Repeats the steps that one instance has played `alone`. Never rejects. */
export async function independenceOf(
  stage: Stage,
  alone: Alone,
  { depth, hasSeveral, canIsolate, doing }: Rehearsing,
): Promise<Independence> {
  const replay = (what: string, how: Replay) => {
    doing?.(what)
    return outcomeOf(stage.replay(alone, how))
  }
  const repeats = async () => (await replay('one instance repeats its steps', { beside: null })).clash === null

  // 1. A run with one instance shares nothing, and the rows of the user's own vector environment are the user's affair.
  if (!hasSeveral || alone.isVector) {
    const isUnseeded = depth === 'thorough' && !(await repeats())
    return { ...(hasSeveral && { sharing: 'independent' }), ...(isUnseeded && { randomness: 'unseeded' }) }
  }
  if (alone.isTooSlow && canIsolate) return { sharing: 'unproven' }

  // 2. Instances are independent if one repeats its steps while another plays beside it. Each has its own global random numbers meanwhile.
  const together = await replay('two instances play in one process', { beside: 'together', seeksTwins: true })
  if (together.clash === null) {
    const common =
      depth === 'thorough' &&
      alone.mayUseChance &&
      (await replay('two instances play in one process', { beside: 'together', sharesChance: true }))
    const randomness = common && common.clash !== null && (alone.inPython ? 'global' : 'unseeded')
    return { sharing: 'independent', identical: together.identical, ...(randomness && { randomness }) }
  }

  // 3. If the steps do not repeat even without a second instance, nothing can be shown. That a second one cannot exist is still a result.
  //    Many environments seed only their first episode, and are judged by the steps that do repeat.
  await stage.clear()
  if (!together.isFatal && !(await repeats()))
    return together.beginsAlike
      ? { sharing: 'independent', identical: together.identical }
      : { sharing: 'unproven', randomness: 'unseeded' }

  // 4. Otherwise each instance needs a process of its own, if that helps.
  const beside = canIsolate ? 'apart' : 'together'
  const tried = () => replay(`two instances play in ${canIsolate ? 'a process each' : 'one process'}`, { beside, isPatient: true })
  const last = await tried()
  if (last.clash === null) return canIsolate ? { sharing: 'shared', clash: together.clash } : { sharing: 'unproven' }
  if (last.isFatal) return { sharing: 'exclusive', clash: last.clash }

  // 5. Such a run will be refused, so make sure that the difference comes from the second instance, and not from the move or from chance.
  if (canIsolate && (await replay('one instance repeats its steps', { beside, isSingle: true, isPatient: true })).differs)
    return { sharing: 'unproven' }
  for (let left = CONFIRMATIONS; left > 0; left--) {
    await stage.clear()
    if (!(await repeats()) || !(await tried()).differs) return { sharing: 'unproven', randomness: 'unseeded' }
  }
  return { sharing: 'exclusive', clash: last.clash }
}

interface Outcome extends Omit<Replayed, 'repeats'> {
  /** What went wrong, as a clause, or null if the first instance repeated its steps. */
  readonly clash: string | null
  /** Whether the first instance gave other steps. */
  readonly differs: boolean
  /** Whether the second instance could not be created, or a call hung. No unseeded randomness explains that. */
  readonly isFatal: boolean
}

async function outcomeOf(playing: Promise<Replayed>): Promise<Outcome> {
  try {
    const { repeats, ...seen } = await playing
    const clash = repeats ? null : 'with the same seed and actions, one gives other steps while a second one runs'
    return { clash, differs: !repeats, isFatal: false, ...seen }
  } catch (error) {
    const { besideOthers, lastFault, stalled } = error instanceof GrapevineError ? error.data : ({} as GrapevineError['data'])
    const ofSecond = `one could be created, but another instance ${String(lastFault).replace(/^it /, '')}`
    const clash = besideOthers ? ofSecond : `while two instances run, ${stalled ?? `one fails (${messageOf(error).replace(/\.$/, '')})`}`
    return { clash, differs: false, isFatal: besideOthers === true || stalled !== undefined, beginsAlike: false, identical: false }
  }
}

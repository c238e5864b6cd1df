/**
 * Population-based training on one peer. Its candidates (`members` in the code) take turns in one learner, on the same environments and
 * replay buffer. Each turn ends with a score on fresh episodes. After every candidate has had a turn, those that are behind copy a better
 * candidate of this peer. Other peers' candidates arrive through `answer`.
 *
 * A candidate's schedules advance by the steps of all candidates that share the learner, so they end at the peer's `horizonSteps`.
 * Everything here is synchronous, and depends only on the seeds and the calls.
 */
import type { CandidateState, Copy, Finding, SearchAnswer, SearchCall, SearchEvent, SearchProgress } from '../../ports/search.ts'
import type { SearchSpace, SearchValues } from '../../ports/search-space.ts'
import { GrapevineError } from '../../util/errors.ts'
import { type SeededRandom, seededRandom } from '../../util/random.ts'
import type { LearnerParts } from '../inner-evaluation.ts'
import { EVALUATION_ROWS } from '../limits.ts'
import type { StateFields } from '../state.ts'
import { FIRST_SELECTION, KEPT_EVENTS, KEPT_SCORES, LEAST_MEMBERS, MOST_DIVERGENCES, MOST_EPISODES_EACH } from './limits.ts'
import { finding, meanAndError, membersEach, nominees, turnSteps } from './rule.ts'
import { type Candidate, type Roster, rosterFields } from './saved.ts'
import { drawValues, perturbValues, withinSpace } from './space.ts'
import { Trainee } from './trainee.ts'
import { nextValues, placed, spreadValues } from './tuning.ts'

/**
 * The run's creator has one candidate with the user's hyperparameters, and three that draw their learning rate at these indices of
 * RATE_PLACES. When a second peer joins early, only the first of the three remains. It has index 1, which leaves index 0 to that peer.
 */
const CREATOR_PLACES = [1, 0, 2]

/** The candidate that is copied, and its state. */
interface Source extends Pick<Copy, 'fromPeer' | 'fromMember'> {
  readonly state: CandidateState
}

export class Population {
  readonly #parts: LearnerParts
  readonly #trainee: Trainee
  readonly #space: SearchSpace
  readonly #self: string
  readonly #horizonSteps: number
  /** The weights that the run began with. */
  readonly #origin: CandidateState
  #roster: Roster
  /** The number of candidates that this peer should have. */
  #wanted = LEAST_MEMBERS

  constructor(parts: LearnerParts) {
    const { search, algorithm } = parts.settings
    const { space, self, isCreator } = search!
    this.#parts = parts
    this.#trainee = new Trainee(parts)
    this.#space = space
    this.#self = self
    this.#horizonSteps = algorithm.horizonSteps
    const given = withinSpace(space, algorithm.hyperparameters)
    const random = seededRandom(parts.settings.actorSeed, 'first values')
    const drawn = spreadValues(space, LEAST_MEMBERS - (isCreator ? 1 : 0), random)
    const first = isCreator ? [given, ...drawn.map((values, i) => placed(space, given, values, CREATOR_PLACES[i]!, random))] : drawn
    this.#origin = this.#trainee.read(given, 0)
    const members = first.map((values, member) => ({
      ...{ member, values, scores: [], isDue: false },
      state: { ...this.#origin, values },
    }))
    this.#roster = { members, current: 0, events: [], eventCount: 0, divergences: 0, episodeSteps: null }
    this.#trainee.tune(this.#current.values)
  }

  /** Restarts all candidates from the weights that have just been loaded into the learner. */
  adopted(): void {
    const state = this.#trainee.read(this.#current.values, this.#parts.core.scheduleSteps)
    this.#roster.members = this.#roster.members.map((member) => ({ ...member, state: { ...state, values: member.values } }))
  }

  /**
   * Runs one iteration of the current candidate, and ends its turn if that is due. Throws `diverged` after more than MOST_DIVERGENCES
   * divergences in a row.
   */
  update(): void {
    const { core } = this.#parts
    try {
      core.learn(this.#scheduleSteps)
      const turn = this.#turnSteps
      if (Math.floor(core.scheduleSteps / turn) > Math.floor(this.#current.state.steps / turn)) this.#endTurn()
    } catch (error) {
      if (!(error instanceof GrapevineError && error.code === 'diverged') || ++this.#roster.divergences > MOST_DIVERGENCES) throw error
      this.#recover()
    }
  }

  answer(call: SearchCall): SearchAnswer {
    if (call.kind === 'peers') this.#expect(call.peers)
    if (call.kind === 'place') this.#place(call.place)
    if (!('member' in call)) return null
    const member = this.#roster.members.find((own) => own.member === call.member)
    if (member === undefined) return null
    if (call.kind === 'give') return member.state
    if (!member.isDue) return null
    const state = { ...call.state, values: withinSpace(this.#space, call.state.values) }
    return this.#trainee.isSound(state, this.#origin) ? this.#check(member, { ...call, state }, call.claimed) : 'overstated'
  }

  progress(): SearchProgress {
    const { members, current, events, eventCount } = this.#roster
    const candidateStatus = ({ member, values, scores, state, isDue }: Candidate) => {
      return { member, steps: member === current ? this.#parts.core.scheduleSteps : state.steps, values, scores, isDue }
    }
    return { members: members.map(candidateStatus), events, eventCount }
  }

  state(fields: StateFields): void {
    this.#roster = rosterFields(fields, this.#roster, this.#origin)
    if (fields.restoring) this.#trainee.tune(this.#current.values)
  }

  dispose(): void {
    this.#trainee.dispose()
  }

  get #current(): Candidate {
    return this.#roster.members.find(({ member }) => member === this.#roster.current)!
  }

  get #turnSteps(): number {
    return turnSteps(this.#horizonSteps, this.#roster.members.length)
  }

  get #scheduleSteps(): number {
    const { steps, scheduleSteps } = this.#current.state
    return scheduleSteps + (this.#parts.core.scheduleSteps - steps) * this.#roster.members.length
  }

  /**
   * Redraws the learning rate of a joining peer's first candidate at index `place` of RATE_PLACES. Its second candidate, if any, takes
   * `place + 2`, because the next peer to join gets `place + 1`.
   */
  #place(place: number): void {
    const random = this.#random('place')
    const given = this.#origin.values
    for (const member of this.#roster.members.slice(0, 2)) {
      const values = placed(this.#space, given, member.values, place + 2 * member.member, random)
      this.#put({ ...member, values, state: { ...member.state, values } })
    }
    this.#trainee.tune(this.#current.values)
  }

  /**
   * Adjusts the wanted number of candidates to the number of `peers`. Surplus candidates that have not had a turn are dropped at once. The
   * other surplus candidates stay until all have a score.
   */
  #expect(peers: number): void {
    const { members, current } = this.#roster
    this.#wanted = membersEach(peers)
    const unstarted = members.filter(({ member, scores }) => member > current && scores.length === 0)
    const spare = unstarted.slice(Math.max(0, unstarted.length + this.#wanted - members.length))
    this.#roster.members = members.filter((member) => !spare.includes(member))
  }

  #endTurn(): void {
    const roster = this.#roster
    const { core, settings } = this.#parts
    const { member, values, scores } = this.#current
    const state = this.#trainee.read(values, this.#scheduleSteps)
    const { steps } = state
    // All candidates play the same episodes at the same step count.
    const common = seededRandom(settings.weightsSeed, 'score', Math.floor(steps / turnSteps(this.#horizonSteps, LEAST_MEMBERS)))
    const played = this.#trainee.isSound(state, this.#origin) ? meanAndError(this.#play(state, this.#episodes, common.uint32())) : null
    if (played === null || !Number.isFinite(played.error)) {
      const message =
        "Training stopped because the weights or returns of all members were no finite numbers; check the environment's rewards."
      throw new GrapevineError('diverged', 'local', message, { steps: core.steps })
    }
    const score = { steps, ...played }
    const isDue = core.steps >= FIRST_SELECTION * turnSteps(this.#horizonSteps, 1)
    roster.divergences = 0
    this.#put({ member, values, state, isDue, scores: [...scores, score].slice(-KEPT_SCORES) })
    this.#tell({ event: 'score', member, values, ...score })
    const next = roster.members.find((other) => other.member > member)
    if (next === undefined) this.#endCycle()
    else this.#begin(next)
  }

  #endCycle(): void {
    const roster = this.#roster
    const kept = bestFirst(roster.members).slice(0, this.#wanted)
    roster.members = roster.members.filter((member) => kept.includes(member))
    this.#begin(roster.members[0]!)
    const { members } = roster
    for (const member of members.filter(({ isDue, scores }) => isDue && scores.length > 0)) {
      const others = members.filter((other) => other !== member)
      const [nominee] = nominees(member.scores.at(-1)!, others, this.#horizonSteps, this.#random('pick').uniform())
      if (nominee !== undefined) this.#check(member, this.#sourceOf(nominee.other), null)
    }
    for (let number = 0; roster.members.length < this.#wanted; number++) {
      if (roster.members.some(({ member }) => member === number)) continue
      const source = this.#sourceOf(kept[0]!)
      const { state } = source
      const values = perturbValues(this.#space, state.values, this.#random('values'))
      this.#copy({ member: number, values: state.values, scores: [], state, isDue: false }, source, values, 'added')
    }
    this.#begin(roster.members[0]!)
  }

  /**
   * Replaces a diverged candidate with this peer's best other candidate. If there is none, the candidate restarts from its own last turn
   * with new hyperparameters, and if that diverges too, from the run's initial weights.
   */
  #recover(): void {
    const member = this.#current
    const [best] = bestFirst(this.#roster.members.filter((other) => other !== member && other.scores.length > 0))
    const random = this.#random('values')
    if (best !== undefined) {
      this.#copy(member, this.#sourceOf(best), nextValues(this.#space, best.state.values, member.values, random), 'diverged')
      return
    }
    const state = this.#roster.divergences > 1 ? this.#origin : member.state
    this.#copy(member, { ...this.#sourceOf(member), state }, drawValues(this.#space, random), 'diverged')
  }

  /** Plays `member` and `source` on the same fresh episodes, and copies the source if it is better. */
  #check(member: Candidate, source: Source, claimed: number | null): Finding {
    const [episodes, seed] = [this.#episodes, this.#random('check').uint32()]
    const own = this.#play(member.member === this.#roster.current ? this.#trainee.read(member.values, 0) : member.state, episodes, seed)
    const theirs = this.#play(source.state, episodes, seed)
    const found = finding(own, theirs, claimed)
    if (found !== 'better') return found
    const values = nextValues(this.#space, source.state.values, member.values, this.#random('values'))
    this.#copy(member, source, values, 'behind', meanAndError(own).mean, meanAndError(theirs).mean)
    return found
  }

  #copy(
    before: Candidate,
    { fromPeer, fromMember, state }: Source,
    values: SearchValues,
    reason: Copy['reason'],
    score: number | null = null,
    fromScore: number | null = null,
  ): void {
    const { member } = before
    const isCurrent = member === this.#roster.current
    const steps = isCurrent ? this.#parts.core.scheduleSteps : before.state.steps
    const after = { member, values, state, isDue: false, scores: before.scores.filter((old) => old.steps <= state.steps) }
    this.#put(after)
    if (isCurrent) this.#begin(after)
    if (reason !== 'added') this.#parts.algorithm.episodes.clear()
    const who = { peer: this.#self, member, fromPeer, fromMember }
    this.#tell({ event: 'copy', ...who, reason, steps, fromSteps: state.steps, score, fromScore, oldValues: before.values, values })
  }

  #begin({ member, state, values }: Candidate): void {
    this.#roster.current = member
    this.#trainee.write(state)
    this.#trainee.tune(values)
  }

  #put(member: Candidate): void {
    const others = this.#roster.members.filter((other) => other.member !== member.member)
    this.#roster.members = [...others, member].sort((a, b) => a.member - b.member)
  }

  #sourceOf({ member, state }: Candidate): Source {
    return { fromPeer: this.#self, fromMember: member, state }
  }

  /** The number of episodes in one evaluation. */
  get #episodes(): number {
    const each = Math.floor(this.#turnSteps / (EVALUATION_ROWS * (this.#roster.episodeSteps ?? Number.POSITIVE_INFINITY)))
    return EVALUATION_ROWS * Math.min(Math.max(each, 1), MOST_EPISODES_EACH)
  }

  #play(state: CandidateState, episodes: number, seed: number): Float64Array {
    const { returns, lengths } = this.#trainee.play(state, episodes, seed)
    this.#roster.episodeSteps = Math.max(1, lengths.reduce((sum, length) => sum + length, 0) / episodes)
    return returns
  }

  /** A random generator seeded from the step and event counts, so that there is no random state to save. */
  #random(purpose: string): SeededRandom {
    return seededRandom(this.#parts.settings.actorSeed, purpose, this.#parts.core.steps, this.#roster.eventCount)
  }

  #tell(event: SearchEvent): void {
    this.#roster.events = [...this.#roster.events, event].slice(-KEPT_EVENTS)
    this.#roster.eventCount++
  }
}

/** Sorts candidates by their latest score, best first. */
function bestFirst(members: readonly Candidate[]): Candidate[] {
  const mean = ({ scores }: Candidate) => scores.at(-1)?.mean ?? -Number.MAX_VALUE
  return members.toSorted((a, b) => mean(b) - mean(a))
}

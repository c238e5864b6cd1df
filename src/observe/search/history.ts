/**
 * What a peer has learned about a hyperparameter search, in constant memory: the scores and values of each candidate (`member` in the
 * code), and the copies, in which one candidate takes over another's weights. A peer's status has only the current candidates and their
 * latest data, so it must be sampled repeatedly. Times are when this peer learned of something.
 */
import type { Copy, SearchStatus } from '../../ports/search.ts'
import type { SearchSpace, SearchValues } from '../../ports/search-space.ts'
import { keep } from '../dashboard/history.ts'
import type { PeerEvent, PeerStatus } from '../events.ts'
import { MAX_COPIES_KEPT, MAX_MEMBER_POINTS, MAX_MEMBERS_KEPT } from '../limits.ts'
import { Spaced } from '../spaced.ts'
import { namesIn } from './text.ts'

/** A point at which a candidate got a new score or new hyperparameter values. */
export interface CandidatePoint {
  readonly seconds: number
  /** The training steps of the candidate's weights. The count jumps when the candidate copies another. */
  readonly steps: number
  /** Null if this point only records new values. */
  readonly score: number | null
  /** The hyperparameter values. Empty for scores from before this peer learned of the candidate. */
  readonly values: SearchValues
}

export interface CandidateCurve {
  readonly peer: string
  readonly member: number
  /** When this peer first learned of the candidate. It is part of the identity, because a peer may reuse a candidate's number. */
  readonly since: number
  /** The name of the candidate's peer. */
  readonly name?: string | undefined
  /** False once the candidate's peer has left or has dropped the candidate. */
  readonly active: boolean
  readonly points: readonly CandidatePoint[]
}

export interface HeardCopy extends Copy {
  readonly seconds: number
}

/** A piece of a history, or all of it; plain JSON. */
export interface SearchNews {
  readonly space: SearchSpace
  readonly members: readonly CandidateCurve[]
  readonly copies: readonly HeardCopy[]
}

interface Kept extends Omit<CandidateCurve, 'points'> {
  readonly curve: Spaced<CandidatePoint>
  /** The latest point, which is kept even if the curve has no room for it. */
  readonly last: CandidatePoint | undefined
}

type ReportedCandidate = SearchStatus['members'][number]

/** Whether the search's status may have changed with this event. */
export function movesSearch({ event }: PeerEvent): boolean {
  return event === 'stats' || event === 'score' || event === 'copy'
}

export function memberKey({ peer, member }: Pick<Copy, 'peer' | 'member'>): string {
  return `${peer}/${member}`
}

export class SearchHistory {
  #space: SearchSpace | null = null
  readonly #members: Kept[] = []
  readonly #copies: HeardCopy[] = []

  /** The whole history, with candidates in order of appearance. Null if the run is not a search. */
  get all(): SearchNews | null {
    if (this.#space === null) return null
    const members = this.#members.map(({ curve, last, ...member }) => ({
      ...member,
      points: last === undefined || curve.points.at(-1) === last ? curve.points : [...curve.points, last],
    }))
    return { space: this.#space, members, copies: this.#copies }
  }

  /** Stores what is new in `status` at time `seconds`, and returns it. Returns null if nothing is new. */
  take(status: PeerStatus, seconds: number, nameOf = namesIn(status)): SearchNews | null {
    const { search } = status
    if (search === undefined) return null
    const candidateStatus = search.members.slice(0, MAX_MEMBERS_KEPT)
    const keys = new Set(candidateStatus.map(memberKey))
    const gone = this.#members
      .filter((kept) => kept.active && !keys.has(memberKey(kept)))
      .map(({ peer, member, since }) => ({ peer, member, since, active: false, points: [] }))
    const moved = candidateStatus.flatMap((one) => {
      const kept = this.#keptOf(one)
      const name = nameOf(one.peer) ?? kept?.name
      const points = newPoints(one, kept?.last, seconds)
      if (points.length === 0 && kept?.active && kept.name === name) return []
      return [{ peer: one.peer, member: one.member, since: kept?.since ?? seconds, name, active: true, points }]
    })
    const known = new Set(this.#copies.map(copyKey))
    const copies = search.copies.slice(-MAX_COPIES_KEPT).flatMap((copy) => (known.has(copyKey(copy)) ? [] : [{ ...copy, seconds }]))
    if (this.#space !== null && gone.length + moved.length + copies.length === 0) return null
    const news = { space: search.space, members: [...gone, ...moved], copies }
    this.add(news)
    return news
  }

  /**
   * Merges a piece of history. Once MAX_MEMBERS_KEPT candidates are stored, a new candidate is kept only if an inactive one can be dropped.
   */
  add({ space, members, copies }: SearchNews): void {
    this.#space = space
    for (const { points, ...member } of members) {
      const kept = this.#members.find((one) => memberKey(one) === memberKey(member) && one.since === member.since)
      if (kept === undefined && !this.#makeRoom()) continue
      const curve = kept?.curve ?? new Spaced<CandidatePoint>(MAX_MEMBER_POINTS)
      for (const point of points) curve.add(point)
      const next = { ...member, name: member.name ?? kept?.name, curve, last: points.at(-1) ?? kept?.last }
      this.#members[kept === undefined ? this.#members.length : this.#members.indexOf(kept)] = next
    }
    for (const copy of copies) keep(this.#copies, copy, MAX_COPIES_KEPT)
  }

  /**
   * Finds the stored entry for a candidate. If that entry is inactive and the candidate has none of its earlier scores, the number was
   * reused for a new candidate.
   */
  #keptOf(one: ReportedCandidate): Kept | undefined {
    const kept = this.#members.findLast((member) => memberKey(member) === memberKey(one))
    return kept?.active || one.scores.some(({ steps }) => steps <= (kept?.last?.steps ?? 0)) ? kept : undefined
  }

  #makeRoom(): boolean {
    if (this.#members.length < MAX_MEMBERS_KEPT) return true
    const gone = this.#members.findIndex(({ active }) => !active)
    if (gone >= 0) this.#members.splice(gone, 1)
    return gone >= 0
  }
}

function copyKey(copy: Copy): string {
  return [memberKey(copy), copy.fromPeer, copy.fromMember, copy.steps, copy.fromSteps, ...Object.values(copy.values)].join(' ')
}

function sameValues(a: SearchValues, b: SearchValues): boolean {
  return Object.entries(a).every(([name, value]) => b[name] === value)
}

function newPoints({ steps, values, scores }: ReportedCandidate, last: CandidatePoint | undefined, seconds: number): CandidatePoint[] {
  const scored = scores
    .filter((score) => last === undefined || score.steps > last.steps)
    .map((score) => ({ seconds, steps: score.steps, score: score.mean, values: last?.values ?? {} }))
  // A candidate's step count can go back when it copies another candidate, or when its peer resumes from a checkpoint.
  const hasChanged = last === undefined || steps < last.steps || !sameValues(values, last.values)
  return hasChanged ? [...scored, { seconds, steps, score: null, values }] : scored
}

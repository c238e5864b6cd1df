/**
 * What a peer has heard of a search, in constant memory: each member's scores and values, and the copies. A status holds only living members and
 * the latest of each, so it is looked at again and again. Times are those at which this peer heard of a thing.
 */
import type { Copy, SearchStatus } from '../../ports/search.ts'
import type { SearchSpace, SearchValues } from '../../ports/search-space.ts'
import { keep } from '../dashboard/history.ts'
import type { PeerEvent, PeerStatus } from '../events.ts'
import { MAX_COPIES_KEPT, MAX_MEMBER_POINTS, MAX_MEMBERS_KEPT } from '../limits.ts'
import { Spaced } from '../spaced.ts'
import { namesIn } from './text.ts'

/** A new score, or new values. */
export interface MemberPoint {
  readonly seconds: number
  /** Behind its weights: they jump at a copy. */
  readonly steps: number
  /** null: the point is one of new values. */
  readonly score: number | null
  /** Empty for scores from before this peer heard of the member. */
  readonly values: SearchValues
}

export interface MemberCurve {
  readonly peer: string
  readonly member: number
  /** When this peer first heard of it; a peer may give its number to another member later. */
  readonly since: number
  /** Of its peer. */
  readonly name?: string | undefined
  /** False once its peer has left, or has given it up. */
  readonly active: boolean
  readonly points: readonly MemberPoint[]
}

export interface HeardCopy extends Copy {
  readonly seconds: number
}

/** A piece of a history, or all of it; plain JSON. */
export interface SearchNews {
  readonly space: SearchSpace
  readonly members: readonly MemberCurve[]
  readonly copies: readonly HeardCopy[]
}

interface Kept extends Omit<MemberCurve, 'points'> {
  readonly curve: Spaced<MemberPoint>
  /** Also where the curve has no room for it. */
  readonly last: MemberPoint | undefined
}

type Standing = SearchStatus['members'][number]

/** Whether the status may hold news after this event. */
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

  /** Members in the order in which they came; null: the run is no search. */
  get all(): SearchNews | null {
    if (this.#space === null) return null
    const members = this.#members.map(({ curve, last, ...member }) => ({
      ...member,
      points: last === undefined || curve.points.at(-1) === last ? curve.points : [...curve.points, last],
    }))
    return { space: this.#space, members, copies: this.#copies }
  }

  /** Keeps what `status` adds at `seconds`, and returns it; null: nothing. */
  take(status: PeerStatus, seconds: number, nameOf = namesIn(status)): SearchNews | null {
    const { search } = status
    if (search === undefined) return null
    const standing = search.members.slice(0, MAX_MEMBERS_KEPT)
    const keys = new Set(standing.map(memberKey))
    const gone = this.#members
      .filter((kept) => kept.active && !keys.has(memberKey(kept)))
      .map(({ peer, member, since }) => ({ peer, member, since, active: false, points: [] }))
    const moved = standing.flatMap((one) => {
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

  /** Where there are too many members, a new one takes the place of one that is gone. */
  add({ space, members, copies }: SearchNews): void {
    this.#space = space
    for (const { points, ...member } of members) {
      const kept = this.#members.find((one) => memberKey(one) === memberKey(member) && one.since === member.since)
      if (kept === undefined && !this.#makeRoom()) continue
      const curve = kept?.curve ?? new Spaced<MemberPoint>(MAX_MEMBER_POINTS)
      for (const point of points) curve.add(point)
      const next = { ...member, name: member.name ?? kept?.name, curve, last: points.at(-1) ?? kept?.last }
      this.#members[kept === undefined ? this.#members.length : this.#members.indexOf(kept)] = next
    }
    for (const copy of copies) keep(this.#copies, copy, MAX_COPIES_KEPT)
  }

  /** One that was gone and has none of its earlier scores is another member with the same number. */
  #keptOf(one: Standing): Kept | undefined {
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

function newPoints({ steps, values, scores }: Standing, last: MemberPoint | undefined, seconds: number): MemberPoint[] {
  const scored = scores
    .filter((score) => last === undefined || score.steps > last.steps)
    .map((score) => ({ seconds, steps: score.steps, score: score.mean, values: last?.values ?? {} }))
  // Steps go back at a copy, and where a peer resumes from a checkpoint.
  const hasChanged = last === undefined || steps < last.steps || !sameValues(values, last.values)
  return hasChanged ? [...scored, { seconds, steps, score: null, values }] : scored
}

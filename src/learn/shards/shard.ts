/**
 * One of a peer's shards: a thread with its own environments. The shards average their gradients like the members of a group
 * (group-member.ts), but through shared memory. Shard 0, the leader, begins each iteration by sending its state to the others, the
 * followers. So anything that changes the learner between iterations needs to reach only the leader. The followers report their episodes to
 * the leader. If the peer is in a group, the total over its shards is the peer's contribution to the group's all-reduce.
 */
import type { Assignment, Reducing } from '../algorithms/reducing.ts'
import type { Episodes } from '../collect/episodes.ts'
import type { Faults } from '../faults.ts'
import { restoreFields, type StateFields } from '../state.ts'
import { Balance } from './balance.ts'
import type { ShardLink } from './link.ts'

/** The parts of a learner that a shard uses. */
export interface ShardLearner {
  readonly episodes: Episodes
  readonly faults: Faults
  readonly member: {
    /** Saves or restores what is equal on all shards. */
    commonState(fields: StateFields): void
    iterate(assignment: Assignment): Reducing<void>
    collectAhead(): boolean
  }
  /** Saves or restores the earlier snapshot that plays one side of a game. */
  gameState(fields: StateFields): void
}

/** The leader's order to the followers for one iteration. It is sent as JSON. */
interface Order {
  readonly assignment: Assignment
  readonly fragments: readonly number[]
}

const ORDER_FIELD = 'order'

export class Shard {
  readonly #link: ShardLink
  readonly #learner: ShardLearner
  readonly #balance: Balance | null
  /** This shard's working time for a step in its last iteration. */
  #stepMs = Number.NaN
  /** When this iteration began, moved forward by the time that the leader has waited for its group. */
  #beganMs = 0
  #inGroup = false

  /** If `balances` is true, faster shards collect more steps per environment (balance.ts). */
  constructor(link: ShardLink, learner: ShardLearner, balances: boolean) {
    this.#link = link
    this.#learner = learner
    this.#balance = balances ? new Balance() : null
    learner.episodes.keepLog()
  }

  /** The leader's side of an iteration. It yields the shards' totals only if the peer is in a group. */
  *lead(assignment: Assignment): Reducing<void> {
    const { shards, fragment } = assignment.sizes
    const order: Order = { assignment, fragments: this.#balance?.fragments(fragment, shards) ?? [] }
    this.#link.lead(shards, (fields) => {
      fields.array(ORDER_FIELD, new TextEncoder().encode(JSON.stringify(order)))
      this.#commonState(fields)
    })
    const work = this.#work(order)
    for (let next = work.next(), isFirst = true; !next.done; isFirst = false) {
      let total = this.#link.allReduce(next.value)
      if (isFirst) this.#gather(shards)
      if (assignment.inGroup) {
        const askedMs = this.#link.workedMs()
        total = yield total
        this.#beganMs += this.#link.workedMs() - askedMs
        this.#link.sendTotal(total)
      }
      next = work.next(total)
    }
  }

  /** A follower's side of an iteration. It first waits until the leader begins one. */
  follow(): void {
    const [link, learner] = [this.#link, this.#learner]
    const idle = (): boolean => this.#inGroup && learner.member.collectAhead()
    const state = link.follow(idle)
    const { assignment, fragments } = JSON.parse(new TextDecoder().decode(state[ORDER_FIELD]!.slice())) as Order
    restoreFields(state, (fields) => this.#commonState(fields))
    this.#inGroup = assignment.inGroup
    const work = this.#work({ assignment, fragments })
    let next = work.next()
    link.report({ episodes: learner.episodes.takeLog(assignment.sizes.shards), faults: learner.faults.take(), stepMs: this.#stepMs })
    while (!next.done) {
      const total = link.allReduce(next.value)
      next = work.next(assignment.inGroup ? link.receiveTotal(idle) : total)
    }
  }

  /** Publishes a follower's episodes for progress reports. A follower calls this now and then during a long rollout. */
  show(): void {
    this.#link.show((shards) => this.#learner.episodes.peekLog(shards))
  }

  /** For the leader, during a rollout: the episodes that have ended in all shards. */
  preview(): Episodes {
    return this.#learner.episodes.preview(this.#link.shown())
  }

  /** This shard's part of the iteration, which it also times. */
  *#work({ assignment, fragments }: Order): Reducing<void> {
    const link = this.#link
    const { sizes } = assignment
    const fragment = fragments[link.rank] ?? sizes.fragment
    this.#beganMs = link.workedMs()
    yield* this.#learner.member.iterate({ ...assignment, rank: assignment.rank * sizes.shards + link.rank, sizes: { ...sizes, fragment } })
    this.#stepMs = (link.workedMs() - this.#beganMs) / fragment
  }

  #commonState(fields: StateFields): void {
    this.#learner.member.commonState(fields)
    this.#learner.gameState(fields)
  }

  #gather(shards: number): void {
    const { episodes, faults } = this.#learner
    const reports = this.#link.reports()
    episodes.pool(
      episodes.takeLog(shards),
      reports.map((report) => report.episodes),
    )
    for (const report of reports) faults.add(report.faults)
    this.#balance?.observe([this.#stepMs, ...reports.map(({ stepMs }) => stepMs)])
  }
}

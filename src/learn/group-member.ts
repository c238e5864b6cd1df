/**
 * The learner's side of a group: peers that average their gradients at every update, and so keep identical parameters. The peer sends
 * orders to begin or continue an iteration, or to save or load the state. An iteration pauses at each all-reduce until its total arrives.
 * The shards of one peer (threads with their own environments) average their gradients through this class too (shards/shard.ts).
 */
import type { Moments, RunningMoments } from '../envs/wrappers/moments.ts'
import type { GroupAnswer, GroupOrder, GroupState, Part, Share, StateDigest } from '../ports/group.ts'
import { digestOf } from '../util/digest.ts'
import { requireLength } from '../util/shapes.ts'
import type { Algorithm } from './algorithms/algorithm.ts'
import { ARRIVALS, type Assignment, alone, type GroupAlgorithm, type Reducing } from './algorithms/reducing.ts'
import type { Iteration } from './algorithms/update.ts'
import type { Shard } from './shards/shard.ts'
import type { Sizer } from './sizes/sizer.ts'
import { arenaField, normaliserFields, optimiserFields, type StateFields } from './state.ts'

/** The learner's counts of updates (`version`) and of steps learned from. `place` sets both, and `count` adds an iteration to them. */
export interface Counters {
  readonly version: number
  readonly scheduleSteps: number
  place(version: number, scheduleSteps: number): void
  count(iteration: Iteration): void
  /** Whether the step limit allows another rollout after `own` more steps of this peer. */
  needsMoreAfter(own: number): boolean
}

export class GroupMember {
  /** Null if the peer has one shard. */
  shard: Shard | null = null
  /** The sizes and settings of the last iteration, or null before the first. */
  assignment: Assignment | null = null
  readonly #sizer: Sizer
  readonly #algorithm: Algorithm
  readonly #group: GroupAlgorithm
  readonly #normalisers: readonly RunningMoments[]
  readonly #counters: Counters
  #open: { readonly work: Reducing<StateDigest>; readonly part: Part } | null = null

  constructor(algorithm: Algorithm, group: GroupAlgorithm, normalisers: readonly RunningMoments[], counters: Counters, sizer: Sizer) {
    this.#sizer = sizer
    this.#algorithm = algorithm
    this.#group = group
    this.#normalisers = normalisers
    this.#counters = counters
  }

  get isIterating(): boolean {
    return this.#open !== null
  }

  /**
   * Carries out one order from the group. Returns null if there is no iteration to continue. Throws `shape` for a state of another size.
   */
  answer(order: GroupOrder): GroupAnswer | null {
    if (order.kind === 'continue') return this.#open && this.#advance(this.#open.work, order.total)
    this.finishAlone()
    if (order.kind === 'begin') return this.#advance(this.#iterateInGroup(order, order.scheduleAt))
    if (order.kind === 'save') return { state: { sums: this.#numbers(), values: this.#read(this.#arenas) } }
    if (order.kind === 'load') this.#load(order.state)
    return { stateDigest: this.#stateDigest(this.#read()) }
  }

  /**
   * The steps that this peer will collect in its next iteration: its share `of` the group's rollout, or a whole rollout if `of` is null.
   */
  nextSteps(of: Share | null): number {
    const sizer = this.#sizer
    return sizer.run.agents * (of === null ? sizer.alone().rollout : of.share * sizer.inGroup(of.share, undefined, of.growth).rollout)
  }

  /** Collects one more piece of the next rollout. Returns false if there is nothing further to collect ahead. */
  collectAhead(): boolean {
    return this.#algorithm.actor?.advance(true) ?? false
  }

  finishAlone(): void {
    const open = this.#open
    this.#open = null
    if (open !== null) alone(open.work, open.part)
  }

  #advance(work: Reducing<StateDigest>, total?: Part): GroupAnswer {
    this.#open = null
    const next = work.next(total!)
    if (next.done) return { stateDigest: next.value }
    this.#open = { work, part: next.value }
    return { part: next.value }
  }

  /** Runs one iteration of this peer's shards, without other peers. */
  iterateAlone(rateFactor: number): void {
    const [, scheduleAt] = this.#sizer.position()
    alone(this.#lead({ share: 1, rank: 0, sizes: this.#sizer.alone(), scheduleAt, rateFactor, inGroup: false }))
  }

  /**
   * Runs this learner's part of one iteration. The first all-reduce also carries the step counts, the new normaliser statistics, and the
   * members' demand for environments.
   */
  *iterate(assignment: Assignment): Reducing<void> {
    const { episodes, update } = this.#algorithm
    const stepsBefore = episodes.steps
    let known = this.#normalisers.map(setAside)
    this.assignment = assignment
    update.agreedSteps = assignment.scheduleAt
    const work = this.#group.iterate(this.#counters.scheduleSteps, assignment)
    let first = work.next().value as Part
    update.agreedSteps = null
    const ownSteps = episodes.steps - stepsBefore
    const isLeader = assignment.rank % assignment.sizes.shards === 0
    if (first === ARRIVALS) {
      known = yield* this.#shareArrivals(known, isLeader)
      first = work.next(first).value as Part
    }
    const seen = this.#normalisers.flatMap((moments, i) => sumsAround(known[i]!.all.mean, moments.own()))
    const demand = this.#ifRunHasSizeRule(this.#sizer.demand).map((count) => (isLeader ? count : 0))
    const total = yield { ...first, sums: Float64Array.from([...first.sums, ownSteps, ...seen, ...demand]) }
    const take = reading(total.sums)
    const [sums, [steps = 0]] = [take(first.sums.length), take(1)]
    for (const [i, moments] of this.#normalisers.entries()) {
      const added = take(1 + 2 * moments.size)
      if (assignment.inGroup) moments.replace(withSums(known[i]!.all, added))
      else addToOwn(moments, known[i]!, added)
    }
    this.#takeDemand(take)
    let next = work.next({ ...total, sums })
    while (!next.done) next = work.next(yield next.value)
    // The first shard has by now added the other shards' steps to `episodes.steps`, so the difference is what other peers collected.
    this.#counters.count({ ...next.value, othersSteps: steps - (episodes.steps - stepsBefore) })
  }

  /**
   * Lets the first shard apply the changes that other peers have sent by gossip, and copies its parameters and normaliser statistics to the
   * other shards. The samples of each shard's new rollout are kept separate. Returns the statistics without those samples, which replace
   * `known`.
   */
  *#shareArrivals(known: readonly Known[], isLeader: boolean): Reducing<Known[]> {
    const { network, parameters, update } = this.#algorithm
    const fresh = this.#normalisers.map((moments) => moments.own())
    for (const [i, moments] of this.#normalisers.entries()) putBack(moments, known[i]!)
    if (isLeader) update.takeArrivals()
    const sums = Float64Array.from(this.#statistics(), (value) => (isLeader ? value : 0))
    const total = yield { weight: Number(isLeader), sums, values: this.#read() }
    if (!isLeader) {
      network.write(parameters, total.values)
      this.#takeStatistics(reading(total.sums))
    }
    const now = this.#normalisers.map(setAside)
    for (const [i, moments] of this.#normalisers.entries()) moments.setOwn(fresh[i]!)
    return now
  }

  /**
   * Saves or restores the state that the first shard sends to this peer's other shards. Unlike the state that a group's members exchange,
   * it keeps this peer's normaliser statistics separate from those of other peers.
   */
  commonState(fields: StateFields): void {
    const { network, parameters, update, episodes, actor } = this.#algorithm
    const { adapted } = this.#group
    const counters = this.#counters
    arenaField(fields, 'parameters', network, parameters)
    optimiserFields(fields.under('optimiser'), network, update.optimiser)
    normaliserFields(fields, this.#normalisers)
    episodes.windowState(fields)
    fields.numbers(
      'counters',
      () => [counters.version, counters.scheduleSteps, ...(adapted?.numbers ?? [])],
      ([version, scheduleSteps, ...numbers]) => {
        // The versions differ if the replica was replaced, or if this shard took no part in the last iterations.
        if (version !== counters.version) actor?.follow(parameters)
        counters.place(version!, scheduleSteps!)
        if (adapted) adapted.numbers = numbers
      },
    )
  }

  #lead(asked: Omit<Assignment, 'needsMore'>): Reducing<void> {
    const assignment = { ...asked, needsMore: this.#counters.needsMoreAfter(asked.share * asked.sizes.rollout * this.#sizer.run.agents) }
    return this.shard?.lead(assignment) ?? this.iterate(assignment)
  }

  /** Returns `demand` if the run has a rule for its rollout size. Fixed sizes follow no demand for environments, so none is sent. */
  #ifRunHasSizeRule(demand: readonly number[]): readonly number[] {
    return this.#sizer.run.rule === null ? [] : demand
  }

  #takeDemand(take: (length: number) => Float64Array): void {
    const [wanted = 0, least = 0] = take(this.#ifRunHasSizeRule(this.#sizer.demand).length)
    this.#sizer.groupDemand = [wanted, least]
  }

  *#iterateInGroup(share: Share, scheduleAt: number): Reducing<StateDigest> {
    const { episodes } = this.#algorithm
    const [start, stepsBefore] = [this.#read(), episodes.steps]
    yield* this.#lead({
      ...share,
      sizes: this.#sizer.inGroup(share.share, scheduleAt, share.growth),
      scheduleAt,
      rateFactor: 1,
      inGroup: true,
    })
    const ownSteps = episodes.steps - stepsBefore
    const end = this.#read()
    let movedSquares = 0
    for (let i = 0; i < end.length; i++) movedSquares += (end[i]! - start[i]!) * (end[i]! - start[i]!)
    return { ...this.#stateDigest(end), ownSteps, movedSquares }
  }

  /**
   * Members compare this digest to check that their states are equal. It leaves out the optimiser's moments, because a difference in them
   * shows in the parameters one iteration later.
   */
  #stateDigest(parameters: Float32Array): StateDigest {
    const { scheduleSteps: steps } = this.#counters
    const digest = digestOf(parameters, this.#numbers())
    return { digest, steps, scheduleAt: this.#algorithm.update.countedSteps?.() ?? steps, ownSteps: 0, movedSquares: 0 }
  }

  get #arenas() {
    return [this.#algorithm.parameters, ...this.#algorithm.update.optimiser.moments]
  }

  #read(arenas = [this.#algorithm.parameters]): Float32Array {
    const { network } = this.#algorithm
    const values = new Float32Array(arenas.length * network.parameterCount)
    const take = reading(values)
    for (const arena of arenas) network.read(arena, take(network.parameterCount))
    return values
  }

  #statistics(): number[] {
    return this.#normalisers.map((moments) => moments.all()).flatMap(({ count, mean, m2 }) => [count, ...mean, ...m2])
  }

  #takeStatistics(take: (length: number) => Float64Array): void {
    for (const moments of this.#normalisers) moments.replace({ count: take(1)[0]!, mean: take(moments.size), m2: take(moments.size) })
  }

  #numbers(): Float64Array {
    const { version, scheduleSteps } = this.#counters
    return Float64Array.from([
      version,
      scheduleSteps,
      this.#algorithm.update.optimiser.count,
      ...this.#statistics(),
      ...this.#ifRunHasSizeRule(this.#sizer.groupDemand),
      ...(this.#group.adapted?.numbers ?? []),
    ])
  }

  #load({ sums, values }: GroupState): void {
    const { network, update } = this.#algorithm
    requireLength('numbers of a state', sums, this.#numbers().length)
    requireLength('values of a state', values, this.#arenas.length * network.parameterCount)
    const [take, takeValues] = [reading(sums), reading(values)]
    const [version = 0, scheduleSteps = 0, count = 0] = take(3)
    this.#takeStatistics(take)
    this.#takeDemand(take)
    for (const arena of this.#arenas) network.write(arena, takeValues(network.parameterCount))
    update.optimiser.count = count
    this.#algorithm.actor?.follow(this.#algorithm.parameters)
    this.#counters.place(version, scheduleSteps)
    if (this.#group.adapted) this.#group.adapted.numbers = [...take(sums.length)]
  }
}

/** Returns a function that takes the next `length` elements of `array` as a view. */
function reading<T extends Float32Array | Float64Array>(array: T): (length: number) => T {
  let end = 0
  return (length) => {
    end += length
    return array.subarray(end - length, end) as T
  }
}

type Known = Readonly<Record<'all' | 'own' | 'others', Moments>>

/**
 * A normaliser keeps this peer's statistics apart from those of other peers. This returns all its statistics and moves them to the part for
 * other peers, so that the own part collects only new samples.
 */
function setAside(moments: RunningMoments): Known {
  const known = { all: moments.all(), own: moments.own(), others: moments.others() }
  moments.setOthers([known.all])
  moments.setOwn({ count: 0, mean: new Float64Array(moments.size), m2: new Float64Array(moments.size) })
  return known
}

/** Undoes `setAside`, and drops the new samples. */
function putBack(moments: RunningMoments, { own, others }: Known): void {
  moments.setOwn(own)
  moments.setOthers([others])
}

/**
 * Undoes `setAside`, and adds `sums`, the new samples of all shards, to this peer's own statistics. The samples of other peers stay
 * separate, so that they are not sent back to those peers.
 */
function addToOwn(moments: RunningMoments, known: Known, sums: Float64Array): void {
  putBack(moments, known)
  moments.addOwn(withSums({ count: 0, mean: known.all.mean, m2: new Float64Array(moments.size) }, sums))
}

/** The count, then the sums of the deviations from `centre` and of their squares. Unlike means, these can be added across members. */
function sumsAround(centre: Float64Array, { count, mean, m2 }: Moments): number[] {
  const apart = mean.map((value, i) => value - centre[i]!)
  return [count, ...apart.map((value) => count * value), ...apart.map((value, i) => m2[i]! + count * value * value)]
}

function withSums({ count: before, mean, m2 }: Moments, sums: Float64Array): Moments {
  const count = before + sums[0]!
  const shift = mean.map((_, i) => sums[1 + i]! / Math.max(1, count))
  return {
    count,
    mean: mean.map((value, i) => value + shift[i]!),
    m2: m2.map((value, i) => Math.max(0, value + sums[1 + mean.length + i]! - count * shift[i]! * shift[i]!)),
  }
}

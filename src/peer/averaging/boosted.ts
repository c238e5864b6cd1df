/**
 * Boosted gossip, with which N peers move about as one learner with all their environments would. In each round, usually one iteration:
 *
 *     change     = what the learner learns from its part of a rollout (divider.ts)
 *     next start = start + change + sum_j clip(snapshot_j - start) / N     over the snapshots that arrive in the round
 *     snapshot   = next start + (boost - 1) * change                       (average/boost.ts)
 *
 * The learner keeps its own change as it is, so a peer that hears nobody is an ordinary learner. Each snapshot's term is handed to the
 * learner when the snapshot arrives, and takes effect at the end of the iteration. A strategy only carries the snapshots.
 */
import { Agreement, boostOf, tensorOf } from '../../average/boost.ts'
import { CROWD_FACTOR, FAR_LEAST_OTHERS } from '../../average/limits.ts'
import { median } from '../../average/sketch.ts'
import { arrayMaths } from '../../engines/wasm/kernels/arrays.ts'
import { pooled, withCount } from '../../envs/wrappers/moments.ts'
import { isCriticOutput } from '../../envs/wrappers/values/units.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Normaliser } from '../../ports/replica.ts'
import { copyFloats } from '../../util/memory.ts'
import { turns } from '../../util/turns.ts'
import { MAX_PENDING_FRAMES } from '../membership/limits.ts'
import type { TakenSnapshot } from '../run/snapshots.ts'
import type { Beside } from './beside.ts'
import type { Clip, Difference } from './clip.ts'
import type { Consensus } from './consensus.ts'
import { Divider, type DividerOptions } from './divider.ts'
import { MAX_NORMALISER_AUTHORS, MOVE_WEIGHT, NORMALISER_AGE_MS, PAIRWISE_PEERS, ROUNDING } from './limits.ts'
import { type Mixed, tellMixed } from './mixing.ts'
import type { Scaler } from './scaler.ts'
import { bounded, convertCritic, differenceOf, isOfCritic, lasting, medianOf } from './statistics.ts'

interface BoostedOptions extends DividerOptions {
  readonly clip: Clip
  readonly consensus: Consensus
  readonly scaler: Scaler
  readonly beside: () => Beside | null
}

/** A validated snapshot of another peer. */
export type Arrival = Omit<Mixed, 'distance' | 'moments'> & { readonly parameters: Float32Array }

interface Taken extends Difference {
  readonly difference: Float32Array
  readonly factor: number
  readonly isGuest: boolean
  readonly normalisers: readonly Normaliser[]
}

interface Round {
  readonly start: TakenSnapshot
  readonly norm: number
  readonly published: TakenSnapshot
  /** The root mean square length of this peer's recent boosted changes, from which the clip radius follows. */
  readonly moved: number
  /** The number of peers whose mean this round takes. */
  readonly peers: number
  /** The other peers' pooled statistics, apart from the critic's. */
  readonly statistics: readonly Normaliser[]
  /** The newest snapshot of each sender, and the sum of the deltas that the learner has got for them. */
  readonly taken: Map<PeerId, Taken>
  readonly handed: Float32Array
}

export class Boosted {
  readonly divider: Divider
  readonly #options: BoostedOptions
  readonly #agreement: Agreement
  readonly #delta: Float32Array
  #round: Round | null = null
  readonly #inTurn = turns()

  constructor(options: BoostedOptions) {
    this.#options = options
    this.#delta = new Float32Array(options.run.parameterCount)
    this.divider = new Divider(options)
    this.#agreement = new Agreement(options.learner.describe().slices)
  }

  /** The snapshot that other peers get in this round, or null between `rest` and `next`. */
  get published(): TakenSnapshot | null {
    return this.#round?.published ?? null
  }

  /** Before the first round, counts the peers that are present as being averaged, so that no whole rollouts are collected meanwhile. */
  expect(others: readonly PeerId[]): void {
    if (this.#round === null) this.divider.divide(this.#options.scaler.averaged(others), others.length)
  }

  /** Ends a round and begins the next. */
  next(): Promise<void> {
    return this.#inTurn(() => this.#next())
  }

  /** Call instead of `next` while there is no peer to average with. */
  rest(): Promise<void> {
    return this.#inTurn(async () => {
      this.divider.divide([], 0)
      this.#round = null
    })
  }

  /** Averages with the snapshots that `arrived` returns. It is called once the learner has room for them, and only within a round. */
  take(arrived: () => readonly Arrival[]): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#round !== null) for (const arrival of arrived()) await this.#take(this.#round, arrival)
    })
  }

  async #next(): Promise<void> {
    const { snapshots, learner, authors, clock, scaler, run, beside } = this.#options
    const [model, last] = [learner.describe(), this.#round]
    const snapshot = await snapshots.take()
    const start = { ...snapshot, parameters: snapshot.parameters.slice() }
    beside()?.addWaiting(start.parameters)
    const members = beside()?.otherMembers() ?? []
    const others = [...new Set([...members, ...scaler.averaged([...(last?.taken.keys() ?? [])])])]
    const all = 1 + others.length
    const peers = run.manifest.averaging.strategy === 'pairwise' ? Math.min(all, PAIRWISE_PEERS) : all
    // The noise of a change falls with the root of its steps, so a peer with a smaller part of the rollout weighs that much less.
    const weight = Math.min(Math.SQRT2, Math.sqrt(all / this.divider.divide(others, peers - 1)))
    const parameters = copyFloats(start.parameters)
    const published = { ...start, parameters }
    const independent = all / (1 + members.length)
    const moved = last === null ? await this.#firstMove(snapshot) : this.#boost(published, last, independent, weight)
    // A frame carries only this peer's own statistics, from which its receivers take the critic's units.
    convertCritic(model, published, start.ownNormalisers)
    if (last !== null) this.#close(last)
    const heard = authors.normalisers(clock.now(), NORMALISER_AGE_MS, MAX_NORMALISER_AUTHORS)
    const ofOthers = (index: number): Normaliser[] => heard.map((each) => each[index]!)
    const statistics = run.normaliserSizes.map((size, i) => pooled(ofOthers(i), size))
    this.#round = {
      ...{ start, norm: normOf(start.parameters), published, moved, peers, statistics },
      ...{ taken: new Map(), handed: new Float32Array(parameters.length) },
    }
  }

  /** Estimates one period's change from the whole way that this peer has come, as if that were a random walk. */
  async #firstMove(snapshot: TakenSnapshot): Promise<number> {
    const { moves, learner, run } = this.#options
    const way = (await moves.measure(snapshot)) ?? 0
    return way <= ROUNDING * normOf(snapshot.parameters)
      ? 0
      : way / Math.sqrt(Math.max(1, learner.progress().updates / run.manifest.averaging.period))
  }

  /** Turns the replica at the end of `round` into its snapshot, in place. Returns the next round's `moved`. */
  #boost({ parameters, version }: TakenSnapshot, { start, norm, handed, taken, moved }: Round, peers: number, weight: number): number {
    const { learner, random } = this.#options
    const { slices, criticNormaliser } = learner.describe()
    const change = parameters.slice()
    for (const known of [start.parameters, handed]) arrayMaths().axpy(change, -1, known)
    // A peer that is paused, or whose learning rate is 0, has no change and keeps its radius.
    if (version === start.version || normOf(change) <= ROUNDING * norm) return moved
    const other = [...taken.values()][Math.floor(random.uniform() * taken.size)]
    if (other !== undefined) this.#agreement.observe(change, other.difference)
    // The change of a layer that PopArt rescales is mostly that rescaling, which is no step of learning.
    for (const slice of criticNormaliser === undefined ? [] : slices.filter(isCriticOutput)) tensorOf(change, slice).fill(0)
    const boosts = this.#agreement.cosines.map((cosine) => boostOf(peers, cosine))
    const squares = slices.map((slice, i) => boosts[i]! * normOf(tensorOf(change, slice))).reduce((sum, each) => sum + each * each, 0)
    // A short rollout now and then gives ten times the usual change. Boosted in full, it would make this peer look like an attacker.
    const usual = taken.size < FAR_LEAST_OTHERS ? Number.POSITIVE_INFINITY : median([...taken.values()].map(({ norm }) => norm))
    const allowed = Math.min(weight, (CROWD_FACTOR * usual) / Math.sqrt(squares) || 0)
    for (const [i, slice] of slices.entries())
      arrayMaths().axpy(tensorOf(parameters, slice), Math.max(0, allowed * boosts[i]! - 1), tensorOf(change, slice))
    return Math.sqrt(MOVE_WEIGHT * squares + (1 - MOVE_WEIGHT) * (moved ? moved * moved : squares))
  }

  #close({ start, norm, moved, peers, taken }: Round): void {
    const { clip, consensus } = this.#options
    const all = [...taken.values()]
    const factors = all.map(({ factor }) => factor)
    clip.mixed({ mine: start.parameters, moved }, all, factors)
    // Snapshots lie further apart than the replicas do, by about the boost.
    const unit = norm * boostOf(peers, 0)
    const distances = all.map((each) => each.norm / unit)
    consensus.moved(moved / unit)
    consensus.mixed(distances, peers)
  }

  async #take(round: Round, arrival: Arrival): Promise<void> {
    const { learner, clip, trusted, beside, run, onFailure } = this.#options
    const { start, moved, peers, taken, handed } = round
    const { author, parameters: theirs, normalisers } = arrival
    const [model, maths, earlier] = [learner.describe(), arrayMaths(), taken.get(author.id)]
    const difference = differenceOf(model, arrival, start)
    const seen = { author: author.id, norm: normOf(difference), theirs }
    if (!Number.isFinite(seen.norm) || taken.size >= MAX_PENDING_FRAMES) return
    const [factor = 0] = clip.factors({ mine: start.parameters, moved }, [seen])
    const isGuest = !trusted.has(author.id)
    const before = Math.max(peers, 1 + taken.size)
    taken.set(author.id, { ...seen, difference, factor, isGuest, normalisers })
    // More senders than expected lower the weight of those before, and a sender's newer snapshot replaces its earlier one.
    const now = Math.max(peers, 1 + taken.size)
    const delta = this.#delta.fill(0)
    if (now > before) maths.axpy(delta, before / now - 1, handed)
    if (earlier) maths.axpy(delta, -earlier.factor / now, earlier.difference)
    maths.axpy(delta, factor / now, difference)
    maths.axpy(handed, 1, delta)
    author.normalisers = lasting(model, isGuest ? normalisers.map((each, i) => bounded(each, start.ownNormalisers[i]!)) : normalisers)
    tellMixed({ ...arrival, distance: round.norm === 0 ? null : seen.norm / round.norm }, run.manifest.averaging.strategy, this.#options)
    // The members of a group agree on their statistics in every iteration, and take none from outside.
    if (beside()?.absorb(delta)) return
    if (normalisers.length > 0) learner.mergeNormalisers([this.#statistics(round)]).catch(onFailure)
    await learner.mix(delta)
  }

  /** The other peers' pooled statistics, with the critic's from this round's snapshots. */
  #statistics({ start, statistics, taken }: Round): readonly Normaliser[] {
    const [model, senders] = [this.#options.learner.describe(), [...taken.values()]]
    return statistics.map((lasts, i) => {
      if (!isOfCritic(model, i)) return lasts
      const given = senders.map(({ normalisers }) => withCount(normalisers[i]!, 1))
      const middle = senders.some(({ isGuest }) => isGuest) && medianOf(withCount(start.ownNormalisers[i]!, 1), given)
      const used = given.map((each, j) => (senders[j]!.isGuest && middle) || each)
      return pooled(used, lasts.mean.length)
    })
  }
}

function normOf(vector: Float32Array): number {
  return Math.sqrt(arrayMaths().dot(vector, vector))
}

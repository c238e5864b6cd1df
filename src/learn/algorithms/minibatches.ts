/**
 * Splits the samples of one rollout into shuffled minibatches. Each sample appears once per epoch, and the last minibatch holds the
 * remainder. With a recurrent network, a minibatch holds all steps of some environments, because the recurrent state depends on earlier
 * steps.
 *
 * `shuffle` copies the samples into the epoch's order, one column at a time for cache locality, and minibatches are views of that copy.
 * A shuffled copy of long observations is not worth its memory. They are instead gathered by `take` directly into the network's
 * input, so any other forward pass overwrites them.
 */
import { workspace } from '../../engines/wasm/kernels/workspace.ts'
import type { SeededRandom } from '../../util/random.ts'
import { FloatRows, LONG_ROW, type ObservationRows, observationsOf, type Reader } from '../collect/observation-rows.ts'
import type { RolloutMemory } from '../collect/rollout.ts'
import type { Actions } from '../networks/heads/head.ts'
import { randomField, type StateFields } from '../state.ts'

/** n samples: observations [n, d], actions [n, a], masks [n, m], everything else [n]. */
export interface Samples {
  readonly observations: Float32Array
  /** For all samples of a rollout: the observations by row. `observations` may then be empty. */
  readonly seen?: ObservationRows
  readonly actions: Actions
  /** The action masks, or null if all actions are always allowed. */
  readonly masks: Uint8Array | null
  /**
   * 1 for a row that no loss counts, such as that of an agent that did not take part in the step. Null or missing if there are no such
   * steps.
   */
  readonly absent?: Uint8Array | null
  /** Log-probabilities of the actions under the policy that the update is clipped against. */
  readonly logProbs: Float32Array
  /** Importance weights for the policy loss. Null or missing unless older parameters collected the samples (`policyLag`). */
  readonly weights?: Float32Array | null
  /** The critic's values when the samples were collected. */
  readonly values: Float32Array
  readonly advantages: Float32Array
  /** Value targets. */
  readonly returns: Float32Array
  /** What GAE with a higher lambda would add to the advantages (ppo/trace-length.ts). Null or missing if lambda is not adapted. */
  readonly tails?: Float32Array | null
  /** Null if the network is not recurrent. */
  readonly memory: RolloutMemory | null
}

const COLUMNS = ['observations', 'actions', 'masks', 'absent', 'logProbs', 'values', 'advantages', 'returns', 'tails', 'weights'] as const

/**
 * Asks for exactly `count` minibatches of nearly equal size, which may be empty. `rank` is this peer's index in its group. It shifts which
 * minibatches get the leftover samples, so that they are not the same ones on every peer.
 */
export interface Dealing {
  readonly count: number
  readonly rank: number
}

export class Minibatches {
  /** The number of minibatches per epoch. */
  readonly count: number
  readonly #source: Samples
  readonly #seen: ObservationRows
  readonly #network: Reader
  readonly #random: SeededRandom
  /** The positions in `#order` at which each minibatch begins, followed by the end of the last one. */
  readonly #bounds: readonly number[]
  /** The number of samples that stay together: one environment's steps for a recurrent network, otherwise 1. */
  readonly #steps: number
  /** The indices of the samples (or of the environments, for a recurrent network) in this epoch's order. */
  readonly #order: Uint32Array
  /** The samples in this epoch's order, without long observations. `#from` has the source row of each. */
  readonly #shuffled: Samples
  readonly #from: Uint32Array
  /** The minibatches of this epoch. Long observations are filled in only by `take`. */
  readonly all: readonly Samples[]

  /**
   * Makes minibatches of `size` samples, or a single minibatch if `source` has fewer. If `dealing` is given, it sets the number of
   * minibatches instead. With a recurrent network, a minibatch holds all steps of at least one environment. `network` has room for one
   * minibatch.
   */
  constructor(source: Samples, size: number, random: SeededRandom, network: Reader, dealing?: Dealing) {
    const rows = source.logProbs.length
    const steps = source.memory?.steps ?? 1
    const sequences = rows / steps
    this.#seen = source.seen ?? new FloatRows(source.observations, source.observations.length / rows)
    this.#network = network
    const isLong = this.#seen.width >= LONG_ROW
    this.#source = source
    this.#random = random
    this.#steps = steps
    const each = Math.max(1, Math.min(Math.floor(size / steps), sequences))
    const count = dealing?.count ?? Math.ceil(sequences / each)
    const bound = (i: number) => (dealing ? Math.floor((i * sequences + (dealing.rank % count)) / count) : Math.min(i * each, sequences))
    this.count = count
    this.#bounds = Array.from({ length: count + 1 }, (_, i) => bound(i))
    this.#order = Uint32Array.from({ length: sequences }, (_, i) => i)
    this.#from = new Uint32Array(rows)
    this.#shuffled = mapArrays(isLong ? { ...source, observations: new Float32Array(0) } : source, (array) => array.slice() as typeof array)
    this.all = Array.from({ length: this.count }, (_, i) => rowsOf(this.#shuffled, bound(i) * steps, bound(i + 1) * steps))
  }

  /** Copies the shuffled order of `before`, if the two orders have the same length. */
  continueFrom(before: Minibatches): void {
    if (before.#order.length === this.#order.length) this.#order.set(before.#order)
  }

  /** Begins an epoch: shuffles the order, and copies the samples' current values into it. [Fisher and Yates 1938] */
  shuffle(): void {
    const order = this.#order
    for (let i = order.length - 1; i > 0; i--) {
      const other = this.#random.below(i + 1)
      const moved = order[i]!
      order[i] = order[other]!
      order[other] = moved
    }
    this.#copyInOrder()
  }

  state(fields: StateFields): void {
    randomField(fields, 'random', this.#random)
    // A saved order of another length is ignored. That can happen because rollouts shrink as peers join, their size is rounded to a
    // multiple of the number of environments, and that number differs between machines.
    if (!fields.restoring || fields.has('order', this.#order.length)) fields.array('order', this.#order)
  }

  /** Minibatch `index` of the epoch, 0 <= index < count. */
  take(index: number): Samples {
    const batch = this.all[index]!
    if (this.#shuffled.observations.length > 0) return batch
    const rows = this.#from.subarray(this.#bounds[index]! * this.#steps, this.#bounds[index + 1]! * this.#steps)
    return { ...batch, observations: observationsOf(this.#network, this.#seen, rows) }
  }

  #copyInOrder(): void {
    const [source, dealt, order, from] = [this.#source, this.#shuffled, this.#order, this.#from]
    if (dealt.memory === null) from.set(order)
    else {
      for (let i = 0, row = 0; i < this.count; i++) {
        const sequences = order.subarray(this.#bounds[i], this.#bounds[i + 1])
        for (let step = 0; step < this.#steps; step++) for (const sequence of sequences) from[row++] = step * order.length + sequence
      }
      gather(source.memory!.begins, from, dealt.memory.begins)
      gather(source.memory!.states, order, dealt.memory.states)
    }
    for (const name of COLUMNS) if (dealt[name]?.length) gather(source[name]!, from, dealt[name])
  }
}

/** Fills `into` with the rows of `source` that `from` names. */
function gather(source: Actions | Uint8Array, from: Uint32Array, into: Actions | Uint8Array): void {
  const rows = from.length
  const width = (into.length / rows) | 0
  if (source instanceof Float32Array && into instanceof Float32Array) {
    const space = workspace()
    const at = space.room(into.length)
    space.kernels.pick(space.put(source), space.putIntegers(from), at, rows, width)
    space.take(at, into)
  } else for (let row = 0, to = 0; row < rows; row++) for (let at = from[row]! * width, i = 0; i < width; i++) into[to++] = source[at++]!
}

/**
 * Views of the rows from `first` up to, but not including, `end`. The recurrent state's views are valid only if these rows are whole
 * sequences, as in a minibatch.
 */
export function rowsOf(samples: Samples, first: number, end: number): Samples {
  const all = samples.logProbs.length
  return mapArrays(samples, (array) => array.subarray((array.length * first) / all, (array.length * end) / all) as typeof array)
}

function mapArrays(samples: Samples, change: <T extends Actions | Uint8Array>(array: T) => T): Samples {
  const { memory } = samples
  return {
    ...samples,
    ...Object.fromEntries(COLUMNS.map((name) => [name, samples[name] ? change(samples[name]) : null])),
    memory: memory && { steps: memory.steps, states: change(memory.states), begins: change(memory.begins) },
  }
}

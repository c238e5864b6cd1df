/**
 * The samples of one rollout, dealt out as shuffled minibatches: every epoch each sample comes once, the last minibatch holds what is left. Where the
 * network has a memory, a minibatch has all steps of some environments, since what is remembered comes from the steps before.
 * `shuffle` copies the samples into the epoch's order, a column at a time while that is in the cache, and minibatches are views of the copy. Only long
 * observations are gathered by `take`, to where the network reads them, so a pass over others overwrites them.
 */
import { workspace } from '../../engines/wasm/kernels/workspace.ts'
import type { SeededRandom } from '../../util/random.ts'
import type { RolloutMemory } from '../collect/rollout.ts'
import type { Actions } from '../networks/heads/head.ts'
import { randomField, type StateFields } from '../state.ts'

/** n samples: observations [n, d], actions [n, a], masks [n, m], everything else [n]. */
export interface Samples {
  readonly observations: Float32Array
  readonly actions: Actions
  /** What could be chosen; null: everything, always. */
  readonly masks: Uint8Array | null
  /** 1: the step of an agent that was absent, from which nothing is learned; null or left out: there are none. */
  readonly absent?: Uint8Array | null
  /** Log-probabilities of the actions under the policy that took them. */
  readonly logProbs: Float32Array
  /** Values by the network that acted. */
  readonly values: Float32Array
  readonly advantages: Float32Array
  /** Value targets. */
  readonly returns: Float32Array
  /** What a longer trace would add to the advantages; null or left out: lambda is not adapted. */
  readonly tails?: Float32Array | null
  /** Null: the network has none. */
  readonly memory: RolloutMemory | null
}

/** Floats of an observation from which on a call that copies them is faster than a loop, and a second copy of all is not worth its memory. */
const LONG_ROW = 64

const COLUMNS = ['observations', 'actions', 'masks', 'absent', 'logProbs', 'values', 'advantages', 'returns', 'tails'] as const

/** So many minibatches of nearly equal size, which may be empty. `rank` shifts which ones get what is left over. */
export interface Dealing {
  readonly count: number
  readonly rank: number
}

export class Minibatches {
  /** Minibatches of one epoch. */
  readonly count: number
  readonly #source: Samples
  #random: SeededRandom
  /** Where in the order each minibatch begins, and the last one ends. */
  readonly #bounds: readonly number[]
  /** Samples that stay together: the steps of one environment, or 1. */
  readonly #steps: number
  /** Numbers of samples, or of environments, in the order of this epoch. */
  readonly #order: Uint32Array
  /** The samples in that order, without long observations, and the row of `source` that each came from. */
  readonly #dealt: Samples
  readonly #from: Uint32Array
  /** Those of the epoch; long observations come with `take`. */
  readonly all: readonly Samples[]

  /**
   * Minibatches of `size` samples of `source`, of all of them where it has fewer; with a memory those of one environment at least.
   * `inputs`: room for the observations of one.
   */
  constructor(source: Samples, size: number, random: SeededRandom, inputs: Float32Array, dealing?: Dealing) {
    const rows = source.logProbs.length
    const steps = source.memory?.steps ?? 1
    const sequences = rows / steps
    const width = source.observations.length / rows
    const isLong = width >= LONG_ROW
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
    this.#dealt = copyOf(isLong ? { ...source, observations: new Float32Array(0) } : source)
    this.all = Array.from({ length: this.count }, (_, i) => {
      const first = bound(i) * steps
      const end = bound(i + 1) * steps
      const batch = rowsOf(this.#dealt, first, end)
      return isLong ? { ...batch, observations: inputs.subarray(0, (end - first) * width) } : batch
    })
  }

  /** Forgets the orders so far: the next ones follow from `random` alone. */
  begin(random: SeededRandom): void {
    this.#random = random
    for (let i = 0; i < this.#order.length; i++) this.#order[i] = i
  }

  /** Begins an epoch: a new order of the samples, as they are now. [Fisher and Yates 1938] */
  shuffle(): void {
    const order = this.#order
    for (let i = order.length - 1; i > 0; i--) {
      const other = this.#random.below(i + 1)
      const moved = order[i]!
      order[i] = order[other]!
      order[other] = moved
    }
    this.#deal()
  }

  state(fields: StateFields): void {
    randomField(fields, 'random', this.#random)
    // A shrunk rollout is rounded to whole steps of all environments, whose number differs from machine to machine.
    if (!fields.restoring || fields.has('order', this.#order.length)) fields.array('order', this.#order)
  }

  /** Minibatch `index` of the epoch, 0 <= index < count. */
  take(index: number): Samples {
    const batch = this.all[index]!
    if (this.#dealt.observations.length > 0) return batch
    const rows = batch.logProbs.length
    const width = batch.observations.length / rows
    const first = this.#bounds[index]! * this.#steps
    for (let row = 0; row < rows; row++) {
      const at = this.#from[first + row]! * width
      batch.observations.set(this.#source.observations.subarray(at, at + width), row * width)
    }
    return batch
  }

  #deal(): void {
    const [source, dealt, order, from] = [this.#source, this.#dealt, this.#order, this.#from]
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

function copyOf(samples: Samples): Samples {
  const { memory } = samples
  return {
    ...samples,
    ...Object.fromEntries(COLUMNS.map((name) => [name, samples[name]?.slice() ?? null])),
    memory: memory && { steps: memory.steps, states: memory.states.slice(), begins: memory.begins.slice() },
  }
}

/** Views of the samples from row `first` to before row `end`. Those of a memory hold where these rows are whole sequences, as a minibatch's are. */
export function rowsOf(samples: Samples, first: number, end: number): Samples {
  const all = samples.logProbs.length
  const view = <T extends Actions | Uint8Array>(array: T) => array.subarray((array.length * first) / all, (array.length * end) / all) as T
  const { observations, actions, masks, logProbs, values, advantages, returns, memory } = samples
  return {
    observations: view(observations),
    actions: view(actions),
    masks: masks === null ? null : view(masks),
    absent: samples.absent ? view(samples.absent) : null,
    logProbs: view(logProbs),
    values: view(values),
    advantages: view(advantages),
    returns: view(returns),
    tails: samples.tails ? view(samples.tails) : null,
    memory: memory && { steps: memory.steps, states: view(memory.states), begins: view(memory.begins) },
  }
}

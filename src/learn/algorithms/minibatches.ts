/**
 * The samples of one rollout, dealt out as shuffled minibatches: every epoch each sample comes once, the last minibatch holds what is left. Where the
 * network has a memory, a minibatch has all steps of some environments, since what is remembered comes from the steps before.
 * A minibatch's arrays are filled by `take` and overwritten by the next; nothing is allocated after construction. Its observations lie where the network
 * reads them, so a pass over others overwrites them, too.
 */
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
  /** Null: the network has none. */
  readonly memory: RolloutMemory | null
}

/** Floats of an observation from which on a call that copies them is faster than a loop. */
const LONG_ROW = 64

const COLUMNS = ['observations', 'actions', 'masks', 'absent', 'logProbs', 'values', 'advantages', 'returns'] as const

export class Minibatches {
  /** Minibatches of one epoch. */
  readonly count: number
  readonly #source: Samples
  #random: SeededRandom
  readonly #size: number
  /** Samples that stay together: the steps of one environment, or 1. */
  readonly #steps: number
  /** Numbers of samples, or of environments, in the order of this epoch. */
  readonly #order: Uint32Array
  /** For each row of the last minibatch, which sample it is. */
  readonly #from: Uint32Array
  readonly #whole: Samples
  readonly #rest: Samples

  /**
   * Minibatches of `size` samples of `source`, of all of them where it has fewer; with a memory those of one environment at least.
   * `inputs`: room for the observations of one.
   */
  constructor(source: Samples, size: number, random: SeededRandom, inputs: Float32Array) {
    this.#steps = source.memory?.steps ?? 1
    const sequences = source.logProbs.length / this.#steps
    this.#source = source
    this.#random = random
    this.#size = Math.max(1, Math.min(Math.floor(size / this.#steps), sequences))
    this.count = Math.ceil(sequences / this.#size)
    this.#order = Uint32Array.from({ length: sequences }, (_, i) => i)
    this.#from = new Uint32Array(this.#size * this.#steps)
    this.#whole = room(source, this.#size, this.#steps, inputs)
    const rest = sequences % this.#size
    if (rest === 0) this.#rest = this.#whole
    else this.#rest = source.memory === null ? rowsOf(this.#whole, 0, rest) : room(source, rest, this.#steps, inputs)
  }

  /** Forgets the orders so far: the next ones follow from `random` alone. */
  begin(random: SeededRandom): void {
    this.#random = random
    for (let i = 0; i < this.#order.length; i++) this.#order[i] = i
  }

  /** Begins an epoch: a new order of the samples. [Fisher and Yates 1938] */
  shuffle(): void {
    const order = this.#order
    for (let i = order.length - 1; i > 0; i--) {
      const other = this.#random.below(i + 1)
      const moved = order[i]!
      order[i] = order[other]!
      order[other] = moved
    }
  }

  state(fields: StateFields): void {
    randomField(fields, 'random', this.#random)
    // A shrunk rollout is rounded to whole steps of all environments, whose number differs from machine to machine.
    if (!fields.restoring || fields.has('order', this.#order.length)) fields.array('order', this.#order)
  }

  /** Gathers minibatch `index` of the epoch, 0 <= index < count. */
  take(index: number): Samples {
    const into = index === this.count - 1 ? this.#rest : this.#whole
    const source = this.#source
    const rows = into.logProbs.length
    const first = index * this.#size
    const sequences = rows / this.#steps
    const order = this.#order
    const from = this.#from
    for (let row = 0, step = 0; row < rows; step += order.length) for (let i = 0; i < sequences; i++) from[row++] = step + order[first + i]!
    for (const name of COLUMNS) gather(source[name], from, rows, into[name])
    if (into.memory !== null) {
      gather(source.memory!.begins, from, rows, into.memory.begins)
      // The rows of the first step are numbered as their environments.
      gather(source.memory!.states, from, sequences, into.memory.states)
    }
    return into
  }
}

type Column = Actions | Uint8Array | null | undefined

/** Fills `into`, of `rows` rows, with those rows of `source` that `from` names. */
function gather(source: Column, from: Uint32Array, rows: number, into: Column): void {
  if (!source || !into) return
  const width = (into.length / rows) | 0
  if (width >= LONG_ROW) {
    for (let row = 0; row < rows; row++) into.set(source.subarray(from[row]! * width, (from[row]! + 1) * width), row * width)
  } else for (let i = 0; i < width; i++) for (let row = 0; row < rows; row++) into[row * width + i] = source[from[row]! * width + i]!
}

/** Arrays for `sequences` times `steps` samples like those of `source`. */
function room(source: Samples, sequences: number, steps: number, inputs: Float32Array): Samples {
  const rows = sequences * steps
  const of = (array: Float32Array) => new Float32Array((array.length / source.logProbs.length) * rows)
  const actions = source.actions instanceof Int32Array ? new Int32Array(rows) : of(source.actions)
  const { observations, masks, logProbs, values, advantages, returns, memory } = source
  return {
    observations: inputs.subarray(0, (observations.length / source.logProbs.length) * rows),
    actions,
    masks: masks === null ? null : new Uint8Array((masks.length / source.logProbs.length) * rows),
    absent: source.absent ? new Uint8Array(rows) : null,
    logProbs: of(logProbs),
    values: of(values),
    advantages: of(advantages),
    returns: of(returns),
    memory: memory === null ? null : { steps, states: of(memory.states), begins: new Uint8Array(rows) },
  }
}

/** Views of the samples from row `first` to before row `end`, as of a network without a memory. */
export function rowsOf(samples: Samples, first: number, end: number): Samples {
  const all = samples.logProbs.length
  const view = <T extends Actions | Uint8Array>(array: T) => array.subarray((array.length / all) * first, (array.length / all) * end) as T
  const { observations, actions, masks, logProbs, values, advantages, returns } = samples
  return {
    observations: view(observations),
    actions: view(actions),
    masks: masks === null ? null : view(masks),
    absent: samples.absent ? view(samples.absent) : null,
    logProbs: view(logProbs),
    values: view(values),
    advantages: view(advantages),
    returns: view(returns),
    memory: null,
  }
}

/**
 * The policy head for a composite action space: one categorical head per discrete component, whose logits are concatenated in the output
 * `logits`, and one Gaussian head for the continuous components. The heads are independent, so their log-probabilities and entropies add
 * up. An action row has the discrete components first.
 */
import type { CompositeSpace } from '../../../envs/contract/types.ts'
import type { Random } from '../../../ports/random.ts'
import { CategoricalHead } from './categorical.ts'
import { GaussianHead } from './gaussian.ts'
import { type Actions, type Outputs, type PolicyHead, prefix, Scratch } from './head.ts'

export class CompositeHead implements PolicyHead {
  readonly samples = true
  readonly width: number
  readonly #space: CompositeSpace
  readonly #parts: readonly Part[]
  readonly #logProbs = new Scratch()
  #executable = new Float32Array(0)

  constructor(outputs: Outputs, space: CompositeSpace) {
    const { choices, low, high } = space
    this.#space = space
    this.width = choices.length + low.length
    const all = choices.reduce((sum, n) => sum + n, 0)
    let column = 0
    const parts = choices.map((n, k) => {
      const logits = new Columns(outputs, all, column, n)
      column += n
      return new Part(new CategoricalHead(logits, n), this.width, k, logits)
    })
    if (low.length > 0) parts.push(new Part(new GaussianHead(outputs, low, high), this.width, choices.length, null))
    this.#parts = parts
  }

  allocate(rows: number): Float32Array {
    return new Float32Array(rows * this.width)
  }

  sample(random: Random, actions: Actions): void {
    for (const part of this.#parts) part.write(actions, (own) => part.head.sample(random, own))
  }

  greedy(actions: Actions): void {
    for (const part of this.#parts) part.write(actions, (own) => part.head.greedy(own))
  }

  executable(actions: Actions): Actions {
    if (this.#executable.length !== actions.length) this.#executable = new Float32Array(actions.length)
    for (const part of this.#parts) {
      const given = part.head.executable(part.read(actions))
      part.write(this.#executable, (own) => own.set(given))
    }
    return this.#executable
  }

  evaluate(actions: Actions, logProbs: Float32Array): number {
    const own = this.#logProbs.first(logProbs.length)
    let entropy = 0
    logProbs.fill(0)
    for (const part of this.#parts) {
      entropy += part.head.evaluate(part.read(actions), own)
      for (let i = 0; i < own.length; i++) logProbs[i]! += own[i]!
    }
    return entropy
  }

  backward(actions: Actions, dLogProbs: Float32Array, dEntropy: number, dBarrier = 0): void {
    for (const part of this.#parts) {
      part.head.backward(part.read(actions), dLogProbs, dEntropy, dBarrier)
      part.logits?.writeGradient()
    }
  }

  on(outputs: Outputs): PolicyHead {
    return new CompositeHead(outputs, this.#space)
  }

  describe(statistics: Record<string, number>): void {
    for (const { head } of this.#parts) head.describe(statistics)
  }
}

/** One head, and its columns in an action row of `wide` elements, starting at `first`. */
class Part {
  readonly head: PolicyHead
  /** The head's columns of `logits`. Null for the Gaussian head, which uses the network's outputs directly. */
  readonly logits: Columns | null
  readonly #wide: number
  readonly #first: number
  #actions: Actions

  constructor(head: PolicyHead, wide: number, first: number, logits: Columns | null) {
    this.head = head
    this.logits = logits
    this.#wide = wide
    this.#first = first
    this.#actions = head.allocate(0)
  }

  /** A copy of this head's columns of `actions`, which the next call overwrites. */
  read(actions: Actions): Actions {
    const own = this.#room(actions)
    copyColumns(actions, this.#wide, this.#first, own, this.head.width, 0, this.head.width)
    return own
  }

  /** Sets this head's columns of `actions` to the values that `fill` writes. */
  write(actions: Actions, fill: (own: Actions) => void): void {
    const own = this.#room(actions)
    fill(own)
    copyColumns(own, this.head.width, 0, actions, this.#wide, this.#first, this.head.width)
  }

  #room(actions: Actions): Actions {
    const rows = actions.length / this.#wide
    const length = rows * this.head.width
    if (this.#actions.length < length) this.#actions = this.head.allocate(rows)
    return prefix(this.#actions, length)
  }
}

/** Presents the logits of one discrete component as if they were the whole output. */
class Columns implements Outputs {
  readonly #outputs: Outputs
  readonly #wide: number
  readonly #first: number
  readonly #size: number
  #values: Float32Array = new Float32Array(0)
  #gradient: Float32Array = new Float32Array(0)

  constructor(outputs: Outputs, wide: number, first: number, size: number) {
    this.#outputs = outputs
    this.#wide = wide
    this.#first = first
    this.#size = size
  }

  output(name: string): Float32Array {
    const all = this.#outputs.output(name)
    this.#values = this.#fitting(this.#values, all)
    copyColumns(all, this.#wide, this.#first, this.#values, this.#size, 0, this.#size)
    return this.#values
  }

  outputGradient(name: string): Float32Array {
    this.#gradient = this.#fitting(this.#gradient, this.#outputs.outputGradient(name))
    return this.#gradient
  }

  /** Copies this component's gradient into its columns of the network's `logits` gradient. */
  writeGradient(): void {
    copyColumns(this.#gradient, this.#size, 0, this.#outputs.outputGradient('logits'), this.#wide, this.#first, this.#size)
  }

  #fitting(array: Float32Array, all: Float32Array): Float32Array {
    const length = (all.length / this.#wide) * this.#size
    return array.length === length ? array : new Float32Array(length)
  }
}

/**
 * Copies `columns` columns of each row. The source has rows of `wide` elements and starts at column `first`; the target has rows of
 * `wideTo` and starts at `firstTo`.
 */
function copyColumns(from: Actions, wide: number, first: number, to: Actions, wideTo: number, firstTo: number, columns: number): void {
  for (let at = first, target = firstTo; at < from.length; at += wide, target += wideTo) {
    for (let i = 0; i < columns; i++) to[target + i] = from[at + i]!
  }
}

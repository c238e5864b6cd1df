/**
 * A binary tree of sums over a replay buffer's priorities. It sets one priority, or draws in proportion to all, in O(log capacity). Every
 * sum is recomputed as left + right when a leaf changes, so rounding errors do not accumulate. A leaf of priority 0 is never drawn. Errors:
 * `shape` (capacity, index, length), `priority` (negative or not finite), `replay_empty` (all priorities are 0).
 * [Schaul et al. 2016, arXiv 1511.05952, B.2.1]
 */
import type { Random } from '../../ports/random.ts'
import { GrapevineError } from '../../util/errors.ts'
import { allocateShared } from '../../util/memory.ts'
import { numberField, type StateFields, usedField } from '../state.ts'
import { leavesFor, sumTreeBytes } from './size.ts'

export class SumTree {
  /** The number of leaves: the requested capacity, rounded up to a power of two. */
  readonly capacity: number
  /** Levels from the root to the leaves, both included: 1 for one leaf. */
  readonly levels: number
  /** Node 1 is the root, node i has the children 2i and 2i + 1, leaf i is node capacity + i. */
  readonly #nodes: Float64Array
  #largest = 1
  /** Scratch buffers for batched draws and updates: the node that each has reached, and the remainder of each query. */
  #at = new Int32Array(0)
  #rests = new Float64Array(0)

  /** `capacity` must be an integer of at least 1. */
  constructor(capacity: number) {
    if (!Number.isSafeInteger(capacity) || capacity < 1) {
      throw new GrapevineError('shape', 'local', `A sum tree has a whole number of leaves, at least 1, but ${capacity} were asked for.`, {
        capacity,
      })
    }
    this.capacity = leavesFor(capacity)
    this.levels = 32 - Math.clz32(this.capacity)
    this.#nodes = new Float64Array(allocateShared(sumTreeBytes(capacity)))
  }

  /** Sum of all priorities. */
  get total(): number {
    return this.#nodes[1]!
  }

  /** The largest priority ever set, at least 1. */
  get largest(): number {
    return this.#largest
  }

  get(index: number): number {
    this.#requireIndex(index)
    return this.#nodes[this.capacity + index]!
  }

  set(index: number, priority: number): void {
    this.#requireIndex(index)
    requirePriority(priority)
    const nodes = this.#nodes
    let node = this.#setLeaf(index, priority)
    while (node > 1) {
      node >>>= 1
      nodes[node] = nodes[2 * node]! + nodes[2 * node + 1]!
    }
  }

  /**
   * Like `set` for each of `indices` and `priorities` [n], but level by level for all at once, as in `sample`. Changes nothing if it
   * throws.
   */
  setAll(indices: Int32Array, priorities: Float64Array): void {
    const nodes = this.#nodes
    const n = indices.length
    this.#room(n)
    const at = this.#at
    for (let i = 0; i < n; i++) {
      this.#requireIndex(indices[i]!)
      requirePriority(priorities[i]!)
    }
    for (let i = 0; i < n; i++) at[i] = this.#setLeaf(indices[i]!, priorities[i]!)
    for (let level = 1; level < this.levels; level++) {
      for (let i = 0; i < n; i++) {
        const node = at[i]! >>> 1
        nodes[node] = nodes[2 * node]! + nodes[2 * node + 1]!
        at[i] = node
      }
    }
  }

  /**
   * Draws one leaf from each of `indices.length` equal strata of the total, in order. All draws descend at once, level by level.
   * A single descent waits for a cache miss at every level. Descending together overlaps those waits, and takes a quarter of the time.
   */
  sample(random: Random, indices: Int32Array): void {
    const nodes = this.#nodes
    const n = indices.length
    const total = nodes[1]!
    if (total === 0) throw new GrapevineError('replay_empty', 'local', 'Nothing can be drawn from a sum tree whose priorities are all 0.')
    this.#room(n)
    const at = this.#at
    const rests = this.#rests
    for (let i = 0; i < n; i++) {
      at[i] = 1
      rests[i] = ((i + random.uniform()) / n) * total
    }
    for (let level = 1; level < this.levels; level++) {
      for (let i = 0; i < n; i++) {
        const child = 2 * at[i]!
        const left = nodes[child]!
        // The strict comparison never enters an empty left subtree. The second test keeps rounding out of an empty right one.
        const goLeft = rests[i]! < left || nodes[child + 1] === 0
        at[i] = goLeft ? child : child + 1
        if (!goLeft) rests[i]! -= left
      }
    }
    for (let i = 0; i < n; i++) indices[i] = at[i]! - this.capacity
  }

  /** Saves or restores the first `filled` leaves; all later priorities must be 0. The sums are recomputed on restore. */
  state(fields: StateFields, filled = this.capacity): void {
    const nodes = this.#nodes
    usedField(fields, 'priorities', nodes.subarray(this.capacity), filled)
    this.#largest = numberField(fields, 'largest', this.#largest)
    if (!fields.restoring) return
    for (let node = this.capacity - 1; node >= 1; node--) nodes[node] = nodes[2 * node]! + nodes[2 * node + 1]!
  }

  /** Sets a leaf without updating the sums, and returns its node index. */
  #setLeaf(index: number, priority: number): number {
    if (priority > this.#largest) this.#largest = priority
    const node = this.capacity + index
    this.#nodes[node] = priority
    return node
  }

  #room(n: number): void {
    if (this.#at.length >= n) return
    this.#at = new Int32Array(n)
    this.#rests = new Float64Array(n)
  }

  #requireIndex(index: number): void {
    if (Number.isInteger(index) && index >= 0 && index < this.capacity) return
    throw new GrapevineError('shape', 'local', `Leaf ${index} was asked of a sum tree with ${this.capacity} leaves.`, { index })
  }
}

function requirePriority(priority: number): void {
  if (priority >= 0 && priority < Number.POSITIVE_INFINITY) return
  throw new GrapevineError('priority', 'local', `A priority must be a finite number of at least 0, but ${priority} was given.`, {
    priority,
  })
}

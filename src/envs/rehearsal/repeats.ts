/**
 * Detects copies of an environment that play the same sequence of episodes, although the episodes within the sequence differ. That happens
 * if each copy walks through the same list of problems, or has a generator with a fixed seed. An episode is identified by a string, its
 * mark. With few distinct episodes, copies also agree by chance, which is not counted.
 */

/** Copies are reported as repeating each other only if independent copies would agree as much with a probability below this. */
const CHANCE_MAX = 1e-3

/** The episodes compared per copy: enough to detect two copies that alternate between two episodes. */
export const COMPARED_EPISODES = 32

/** The multiplier of the FNV hash that identifies observations. [Fowler, Noll and Vo] */
const FNV_PRIME = 0x01000193

/** Continues `hash` over `values` from index `from` up to, but not including, `to`. */
export function hashed(hash: number, values: Int32Array, from: number, to: number): number {
  let result = hash
  // Floats such as 1 differ from 0 only in their high bits, which multiplication does not propagate downwards; the shift does.
  for (let i = from; i < to; i++) result = Math.imul(result ^ (result >>> 15) ^ values[i]!, FNV_PRIME)
  return result
}

export class Repeats {
  /** Each copy's episode marks, in the order played. */
  readonly #marks: string[][]
  #allAgree = true

  constructor(copies: number) {
    this.#marks = Array.from({ length: copies }, () => [])
  }

  add(copy: number, mark: string): void {
    const own = this.#marks[copy]!
    if (own.length === COMPARED_EPISODES) return
    this.#allAgree &&= this.#marks.every((other) => (other[own.length] ?? mark) === mark)
    own.push(mark)
  }

  /** True if all copies agree so far, and `copy` has played too few episodes to rule out chance. */
  needsMore(copy: number): boolean {
    const own = this.#marks[copy]!
    if (!this.#allAgree || this.#marks.length === 1 || own.length === COMPARED_EPISODES) return false
    return own.length < 2 || (varies(own) && repeating(this.#marks.map(() => own)) === 0)
  }

  /** The number of copies that play the same sequence of episodes as an earlier copy. */
  get copies(): number {
    const shortest = Math.min(...this.#marks.map(({ length }) => length))
    return repeating(this.#marks.map((own) => own.slice(0, shortest)))
  }
}

function varies(marks: readonly string[]): boolean {
  return marks.some((mark) => mark !== marks[0])
}

/**
 * The number of copies that repeat another copy's marks, or 0 if independent draws from all marks could plausibly repeat as often. All
 * `copies` must have the same length.
 */
function repeating(copies: readonly (readonly string[])[]): number {
  const varying = copies.filter(varies)
  const distinct = [...new Map(varying.map((own) => [own.join('\n'), own])).values()]
  const repeated = varying.length - distinct.length
  const all = copies.flat()
  const byMark = Map.groupBy(all, (mark) => mark)
  const probability = (own: readonly string[]) => own.reduce((product, mark) => (product * byMark.get(mark)!.length) / all.length, 1)
  const ofOne = distinct.reduce((sum, own) => sum + probability(own), 0)
  // `ofOne` is the probability that an independent copy plays one of the distinct sequences. So the probability of this many repeats by
  // chance is at most (copies - 1 choose repeated) * ofOne ** repeated.
  let chance = 1
  for (let k = 1; k <= repeated; k++) chance *= (ofOne * (copies.length - k)) / k
  return chance < CHANCE_MAX ? repeated : 0
}

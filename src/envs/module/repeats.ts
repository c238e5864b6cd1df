/**
 * Whether copies of an environment play the same episodes although one copy's episodes differ from each other: as when each walks through the same
 * list of problems, or has a generator with a fixed seed. An episode is known by a mark. Where there are few different episodes copies also agree by
 * chance, and that does not count.
 */

/** Agreement that independent copies would show more often than this is taken for chance. */
const CHANCE_MAX = 1e-3

/** Episodes of each copy that are compared: enough for two copies that alternate between two episodes. */
export const COMPARED_EPISODES = 32

/** Of the hash that tells observations apart. [Fowler, Noll and Vo] */
const FNV_PRIME = 0x01000193

/** `hash`, continued over the bits of `values` from `from` to before `to`. */
export function hashed(hash: number, values: Int32Array, from: number, to: number): number {
  let result = hash
  // Floats such as 1 differ from 0 in their high bits alone, which a product does not carry down.
  for (let i = from; i < to; i++) result = Math.imul(result ^ (result >>> 15) ^ values[i]!, FNV_PRIME)
  return result
}

export class Repeats {
  /** By copy, in the order played. */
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

  /** Whether all copies agree so far, and `copy` has played too few episodes to tell why. */
  needsMore(copy: number): boolean {
    const own = this.#marks[copy]!
    if (!this.#allAgree || this.#marks.length === 1 || own.length === COMPARED_EPISODES) return false
    return own.length < 2 || (varies(own) && repeating(this.#marks.map(() => own)) === 0)
  }

  /** How many copies repeat another one. */
  get copies(): number {
    const shortest = Math.min(...this.#marks.map(({ length }) => length))
    return repeating(this.#marks.map((own) => own.slice(0, shortest)))
  }
}

function varies(marks: readonly string[]): boolean {
  return marks.some((mark) => mark !== marks[0])
}

/** `copies`: equally long. 0 where independent draws from all marks could well have repeated as many. */
function repeating(copies: readonly (readonly string[])[]): number {
  const varying = copies.filter(varies)
  const distinct = [...new Map(varying.map((own) => [own.join('\n'), own])).values()]
  const repeated = varying.length - distinct.length
  const all = copies.flat()
  const byMark = Map.groupBy(all, (mark) => mark)
  const probability = (own: readonly string[]) => own.reduce((product, mark) => (product * byMark.get(mark)!.length) / all.length, 1)
  const ofOne = distinct.reduce((sum, own) => sum + probability(own), 0)
  // At most (copies - 1 choose repeated) * ofOne ** repeated.
  let chance = 1
  for (let k = 1; k <= repeated; k++) chance *= (ofOne * (copies.length - k)) / k
  return chance < CHANCE_MAX ? repeated : 0
}

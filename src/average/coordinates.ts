/**
 * Selects which coordinates of a model are sent in one payload. Both vectors of a difference must cover the same coordinates, and so must
 * all peers in a round, or averaging would shift the swarm's mean. The selection depends only on the run id and the draw, a number that a
 * frame carries in its `epoch` field. Peers with the same round number therefore select the same coordinates. In a pairwise exchange, both
 * frames carry the initiator's draw.
 */
import { seededRandom } from '../util/random.ts'
import type { CodecChoice } from '../wire/codec-names.ts'

export interface Coordinates {
  /** How many of `count` coordinates are sent. The number is the same for every draw. */
  chosen(count: number): number
  /** The ascending indices [chosen(count)] of the sent coordinates, or null for all. The next call may overwrite the array. */
  indices(count: number, draw: number): Uint32Array | null
}

export function coordinatesOf(choice: CodecChoice['coordinates'], run: string): Coordinates {
  if (choice.kind === 'subset') return new Subset(choice.fraction, run)
  if (choice.kind === 'fragment') return new Fragments(choice.fragments)
  return { chosen: (count) => count, indices: () => null }
}

/**
 * Sends a random fraction of the coordinates. The model is divided into blocks, and each payload contains one coordinate per block. Each
 * block starts at a random offset, seeded by the run id, and each successive draw takes the block's next coordinate. A pass has as many
 * draws as the longest block has coordinates, so every coordinate is sent in every pass. Each pass gets new offsets.
 */
class Subset implements Coordinates {
  readonly #fraction: number
  readonly #run: string
  #pass = -1
  #offsets = new Uint32Array(0)
  #indices = new Uint32Array(0)
  #draw = -1

  constructor(fraction: number, run: string) {
    this.#fraction = fraction
    this.#run = run
  }

  chosen(count: number): number {
    return Math.min(count, Math.max(1, Math.round(this.#fraction * count)))
  }

  indices(count: number, draw: number): Uint32Array {
    const blocks = this.chosen(count)
    if (this.#indices.length !== blocks) this.#reset(blocks)
    if (draw === this.#draw) return this.#indices
    const longest = Math.ceil(count / blocks)
    this.#drawOffsets(Math.floor(draw / longest))
    for (let block = 0, from = 0; block < blocks; block++) {
      const to = Math.floor(((block + 1) * count) / blocks)
      const size = to - from
      this.#indices[block] = from + (((this.#offsets[block]! % size) + (draw % size)) % size)
      from = to
    }
    this.#draw = draw
    return this.#indices
  }

  #drawOffsets(pass: number): void {
    if (pass === this.#pass) return
    const random = seededRandom('subset', this.#run, pass)
    for (let block = 0; block < this.#offsets.length; block++) this.#offsets[block] = random.uint32()
    this.#pass = pass
  }

  #reset(blocks: number): void {
    this.#indices = new Uint32Array(blocks)
    this.#offsets = new Uint32Array(blocks)
    this.#draw = -1
    this.#pass = -1
  }
}

/**
 * Sends contiguous fragments of equal length in turn. If that length does not divide the model's, the last fragment overlaps the previous
 * one.
 */
class Fragments implements Coordinates {
  readonly #fragments: number
  #indices = new Uint32Array(0)

  constructor(fragments: number) {
    this.#fragments = fragments
  }

  chosen(count: number): number {
    return Math.ceil(count / this.#fragments)
  }

  indices(count: number, draw: number): Uint32Array {
    const length = this.chosen(count)
    const from = Math.min((draw % Math.ceil(count / length)) * length, count - length)
    if (this.#indices.length !== length) this.#indices = new Uint32Array(length)
    for (let i = 0; i < length; i++) this.#indices[i] = from + i
    return this.#indices
  }
}

/**
 * The base of the classic-control environments: each row is one copy of the environment, with a few float64 state variables and its own
 * NumPy-compatible random stream for resets.
 */
import type { StateArray } from '../../contract/memory.ts'
import { Pcg64Rows } from '../../contract/pcg64.ts'
import type { Picture } from '../../contract/picture.ts'
import type { BoxSpace, Space } from '../../contract/types.ts'
import type { Rows } from '../rows.ts'

export abstract class ClassicRows implements Rows {
  readonly count: number
  readonly agents = 1
  abstract readonly observationSpace: BoxSpace
  abstract readonly actionSpace: Space
  /** [count, state variables] */
  readonly state: Float64Array
  readonly memory: readonly StateArray[]
  protected readonly streams: Pcg64Rows

  /** `numbers` is the count of state variables per row. `extra` lists further arrays that are saved with the state. */
  constructor(count: number, numbers: number, extra: readonly StateArray[] = []) {
    this.count = count
    this.state = new Float64Array(count * numbers)
    this.streams = new Pcg64Rows(count)
    this.memory = [this.state, this.streams.words, ...extra]
  }

  seed(row: number, seed: number): void {
    this.streams.seed(row, seed)
  }

  abstract begin(row: number): void
  abstract observe(row: number, out: Float32Array, at: number): void
  abstract step(actions: Int32Array | Float32Array, observations: Float32Array, rewards: Float32Array, terminated: Uint8Array): void
  abstract render(row: number): Picture
}

/** Keeps the observations of demonstrated episodes with each frame once, in its own type. */
import type { Demonstration } from '../../ports/demonstrations.ts'
import type { StoredSpace } from '../../ports/frames.ts'
import { FrameStore } from '../frames/store.ts'

export class StoredEpisodes {
  readonly store: FrameStore
  readonly #row: Float32Array
  #used = 0

  /** `observations` is the number of steps of all episodes, plus one final observation for each. */
  constructor(space: StoredSpace, observations: number) {
    this.store = new FrameStore(space, observations)
    this.#row = new Float32Array(this.store.width)
  }

  /** Stores the next episode. `write` is called for the steps from 0 to `steps` in order, and fills a row of zeros. */
  add(steps: number, write: (step: number, row: Float32Array) => void): Demonstration['observe'] {
    const [store, first] = [this.store, this.#used]
    for (let step = 0; step <= steps; step++, this.#used++) {
      write(step, this.#row.fill(0))
      store.write(this.#used, this.#row, 0, this.#used - 1)
    }
    return (step, into, row) => store.read(first + step, into, row)
  }
}

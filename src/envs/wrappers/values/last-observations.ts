/**
 * Finds an observation element, such as a step counter, whose value at the time limit always lies beyond its values in all other
 * observations. A critic is never trained on such a final observation, and can only extrapolate its value.
 */

/**
 * The number of episodes that are examined. An element that drifts at random is rarely beyond all its other values at the end of this many
 * episodes.
 */
const EPISODES = 5

export class LastObservations {
  readonly #elements: Int32Array
  /**
   * [elements, 2] The lowest and the highest value of each element in observations before the time limit. `#lasts` has the same for the
   * observations at the time limit.
   */
  readonly #others: Float32Array
  readonly #lasts: Float32Array
  #episodes = 0

  constructor(elements: Int32Array) {
    this.#elements = elements
    this.#others = Float32Array.from({ length: 2 * elements.length }, (_, i) => (i % 2 === 0 ? Infinity : -Infinity))
    this.#lasts = this.#others.slice()
  }

  seeOther(observations: Float32Array, from: number): void {
    if (this.#episodes < EPISODES) this.#widen(this.#others, observations, from)
  }

  /**
   * Records an observation at the time limit. The call for the last of the EPISODES examined episodes returns the index of an element that
   * always lay beyond its other values, if there is such an element. All other calls return null.
   */
  seeLast(observations: Float32Array, from: number): number | null {
    if (this.#episodes >= EPISODES) return null
    const [others, lasts] = [this.#others, this.#lasts]
    this.#widen(lasts, observations, from)
    if (++this.#episodes < EPISODES) return null
    return this.#elements.find((_, i) => lasts[2 * i]! > others[2 * i + 1]! || lasts[2 * i + 1]! < others[2 * i]!) ?? null
  }

  #widen(ranges: Float32Array, observations: Float32Array, from: number): void {
    const elements = this.#elements
    for (let i = 0; i < elements.length; i++) {
      const value = observations[from + elements[i]!]!
      if (value < ranges[2 * i]!) ranges[2 * i] = value
      if (value > ranges[2 * i + 1]!) ranges[2 * i + 1] = value
    }
  }
}

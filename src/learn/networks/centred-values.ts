/**
 * Keeps the level of the Q values in the bias of their last layer, so that the weights learn only how states and actions differ.
 *
 * With a gamma near 1, the level is hundreds of times the mean reward, and bootstrapping approaches it only slowly. All that time the
 * weights chase it, and their errors hide the small gaps between actions. So the bias is moved directly, in the network and in its target
 * network alike. A shift of all Q values changes neither the greedy action nor the values to which learning converges. [After reward
 * centring: Naik et al. 2024, arXiv 2405.09999]
 */

import type { Arena, EngineNetwork } from '../../engines/engine.ts'
import { meanOf } from '../../util/numbers.ts'
import type { StateFields } from '../state.ts'

/** The updates between two shifts. A shift copies all parameters, so it is not made at every update. */
const PERIOD = 25

/** The share of the way to its goal that a bias moves in one shift. */
const RATE = 0.25

/** The share of the level that the bias aims for. The whole level overshoots, because the targets contain the network's own errors. */
const LEVEL_SHARE = 0.2

/** The least mean of 1 - discount by which the level is computed. It limits the shifts where gamma is 1. */
const LEAST_LEAK = 1e-3

/**
 * The largest bias once an episode has terminated, in standard deviations of the return. The level is then compared with the value 0 of an
 * ended episode. Overestimated values would raise the level above a goal's reward, and the policy would avoid the goal.
 */
const MOST_BESIDE_ENDS = 2

const FIELD = 'centredValues'

export class CentredValues {
  readonly #network: EngineNetwork
  readonly #offsets: readonly number[]
  readonly #canonical: Float32Array
  /** The batches since the last shift, and the sums of their mean targets and mean discounts. */
  #batches = 0
  #targets = 0
  #discounts = 0

  /** `biases` names the tensors that are added to every Q value. Null if the network lacks one of them, as a custom model may. */
  static of(network: EngineNetwork, biases: readonly string[]): CentredValues | null {
    const offsets = network.slices.filter(({ name }) => biases.includes(name)).map(({ offset }) => offset)
    return offsets.length === biases.length ? new CentredValues(network, offsets) : null
  }

  private constructor(network: EngineNetwork, offsets: readonly number[]) {
    this.#network = network
    this.#offsets = offsets
    this.#canonical = new Float32Array(network.parameterCount)
  }

  /**
   * Counts the `targets` and `discounts`, [n] each, of an update that was made, and shifts the biases if a shift is due.
   * `hasTerminated` says whether any episode has terminated.
   */
  follow(targets: Float32Array, discounts: Float32Array, hasTerminated: boolean, parameters: Arena, target: Arena): void {
    this.#targets += meanOf(targets)
    this.#discounts += meanOf(discounts)
    if (++this.#batches < PERIOD) return
    const canonical = this.#canonical
    this.#network.read(target, canonical)
    const bias = meanOf(this.#offsets.map((offset) => canonical[offset]!))
    const most = hasTerminated ? MOST_BESIDE_ENDS : Number.POSITIVE_INFINITY
    const goal = Math.max(-most, Math.min(most, centredBias(bias, this.#targets / PERIOD, this.#discounts / PERIOD)))
    const shift = RATE * (goal - bias)
    canonical.fill(0)
    for (const offset of this.#offsets) canonical[offset] = shift
    this.#network.add(parameters, canonical)
    this.#network.add(target, canonical)
    this.#batches = this.#targets = this.#discounts = 0
  }

  /**
   * Repeats in the `target` network what averaging with other peers has added to the biases. `delta` has all parameters. A gap between the
   * two networks' levels would be far larger than any TD error.
   */
  followMix(delta: Float32Array, target: Arena): void {
    this.#canonical.fill(0)
    for (const offset of this.#offsets) this.#canonical[offset] = delta[offset]!
    this.#network.add(target, this.#canonical)
  }

  state(fields: StateFields): void {
    fields.numbers(
      FIELD,
      () => [this.#batches, this.#targets, this.#discounts],
      ([batches, targets, discounts]) => {
        this.#batches = batches!
        this.#targets = targets!
        this.#discounts = discounts!
      },
    )
  }
}

/**
 * The goal of the bias b, given the means of the targets and of their discounts d. A target contains d b. The rest of it is paid again at
 * every step, so it adds up to a level of rest / (1 - d).
 */
function centredBias(bias: number, target: number, discount: number): number {
  const leak = Math.max(1 - discount, LEAST_LEAK)
  return (LEVEL_SHARE * (target - (1 - leak) * bias)) / leak
}

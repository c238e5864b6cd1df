/** Statistics of the policy lag: the number of updates between the policy that collected a rollout and the one that learns from it. */
import { numberField, type StateFields } from '../state.ts'

/** The number of recent rollouts over which the mean and maximum policy lag, in updates, are taken. */
const WINDOW = 100

export class LagWindow {
  readonly #lags = new Float64Array(WINDOW)
  #count = 0

  add(lag: number): void {
    this.#lags[this.#count++ % WINDOW] = lag
  }

  /** The mean lag, or 0 before the first rollout. */
  get mean(): number {
    let sum = 0
    for (let i = 0; i < this.#size; i++) sum += this.#lags[i]!
    return this.#size === 0 ? 0 : sum / this.#size
  }

  get max(): number {
    let max = 0
    for (let i = 0; i < this.#size; i++) max = Math.max(max, this.#lags[i]!)
    return max
  }

  state(fields: StateFields): void {
    fields.array('lags', this.#lags)
    this.#count = numberField(fields, 'lagCount', this.#count)
  }

  get #size(): number {
    return Math.min(this.#count, WINDOW)
  }
}

/** Statistics of the policy lag: the number of updates between the policy that collected a rollout and the one that learns from it. */
import { sumOf } from '../../util/numbers.ts'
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
    return sumOf(this.#lags) / Math.max(1, Math.min(this.#count, WINDOW))
  }

  get max(): number {
    return Math.max(0, ...this.#lags)
  }

  state(fields: StateFields): void {
    fields.array('lags', this.#lags)
    this.#count = numberField(fields, 'lagCount', this.#count)
  }
}

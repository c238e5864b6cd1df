/**
 * Exploration noise for continuous actions that is correlated in time, so that it moves a body further than independent noise does. With
 * white noise w, a share c and r = 1 - 1 / noiseSteps:
 *
 *     noise_t = sqrt(1 - c) w_t + sqrt(c) slow_t        slow_(t+1) = r slow_t + sqrt(1 - r^2) w_t
 *
 * Each step's noise stays standard normal, and the losses treat it as independent. That biases an on-policy gradient, as gSDE does.
 * [Hollenstein et al. 2024, "Colored Noise in PPO", arXiv 2312.11091]
 */
import type { VectorEnvironment } from '../../envs/types.ts'
import { numberField, type StateFields } from '../state.ts'

interface Settings {
  readonly noiseCorrelation: number
  readonly noiseSteps: number
}

export class CorrelatedNoise {
  /** The share c from the next rollout that has not begun. A rollout that is collected ahead so gets the same noise at any timing. */
  nextShare: number
  #share: number
  readonly #kept: number
  /** [rows, continuous actions] */
  readonly #slow: Float32Array

  /** Null if the noise is white. */
  static of(settings: Settings, { count, actionSpace }: Pick<VectorEnvironment, 'count' | 'actionSpace'>): CorrelatedNoise | null {
    return settings.noiseCorrelation === 0 || actionSpace.kind === 'discrete'
      ? null
      : new CorrelatedNoise(settings, count * actionSpace.low.length)
  }

  constructor({ noiseCorrelation, noiseSteps }: Settings, size: number) {
    this.#share = this.nextShare = noiseCorrelation
    this.#kept = 1 - 1 / noiseSteps
    this.#slow = new Float32Array(size)
  }

  get isOn(): boolean {
    return this.#share > 0
  }

  /** The noise of continuous action `index`, counted over all rows, from a standard normal number. */
  next(index: number, white: number): number {
    const slow = this.#slow[index]!
    this.#slow[index] = this.#kept * slow + Math.sqrt(1 - this.#kept * this.#kept) * white
    return Math.sqrt(1 - this.#share) * white + Math.sqrt(this.#share) * slow
  }

  endRollout(): void {
    this.#share = this.nextShare
  }

  /** `continues` says whether the episodes are saved too. */
  state(fields: StateFields, continues: boolean): void {
    if (continues) fields.array('slowNoise', this.#slow)
    else if (fields.restoring) this.#slow.fill(0)
    this.#share = numberField(fields, 'noiseShare', this.#share)
  }
}

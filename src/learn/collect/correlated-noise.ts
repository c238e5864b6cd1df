/**
 * Exploration noise for continuous actions that is correlated in time, so that it moves a body further than independent noise does. Let w
 * be white noise, c the fraction of the variance that is correlated (`noiseCorrelation`), and r = 1 - 1 / noiseSteps:
 *
 *     noise_t = sqrt(1 - c) w_t + sqrt(c) slow_t        slow_(t+1) = r slow_t + sqrt(1 - r^2) w_t
 *
 * Each step's noise stays standard normal, and the losses treat it as independent. That biases an on-policy gradient, as gSDE does.
 * [Hollenstein et al. 2024, "Colored Noise in PPO", arXiv 2312.11091]
 */
import type { VectorEnvironment } from '../../envs/contract/types.ts'
import { numberField, type StateFields } from '../state.ts'

interface Settings {
  readonly noiseCorrelation: number
  readonly noiseSteps: number
}

export class CorrelatedNoise {
  /**
   * The correlated fraction of the noise's variance for later rollouts. A new value takes effect only when a rollout ends. A rollout that
   * is collected during an update therefore gets the same noise, however far it had got when the value was set.
   */
  nextShare: number
  #correlatedShare: number
  readonly #decay: number
  /** The slowly changing component of the noise [environments, continuous actions]. */
  readonly #slow: Float32Array

  /** Returns null if the run uses no correlated noise, or if the actions are discrete. */
  static of(settings: Settings, { count, actionSpace }: Pick<VectorEnvironment, 'count' | 'actionSpace'>): CorrelatedNoise | null {
    return settings.noiseCorrelation === 0 || actionSpace.kind === 'discrete'
      ? null
      : new CorrelatedNoise(settings, count * actionSpace.low.length)
  }

  constructor({ noiseCorrelation, noiseSteps }: Settings, size: number) {
    this.#correlatedShare = this.nextShare = noiseCorrelation
    this.#decay = 1 - 1 / noiseSteps
    this.#slow = new Float32Array(size)
  }

  get isOn(): boolean {
    return this.#correlatedShare > 0
  }

  /**
   * Turns the standard normal sample `white` into the next correlated noise value. `index` is the position of the action's element in the
   * flat array [environments, continuous actions].
   */
  next(index: number, white: number): number {
    const slow = this.#slow[index]!
    this.#slow[index] = this.#decay * slow + Math.sqrt(1 - this.#decay * this.#decay) * white
    return Math.sqrt(1 - this.#correlatedShare) * white + Math.sqrt(this.#correlatedShare) * slow
  }

  endRollout(): void {
    this.#correlatedShare = this.nextShare
  }

  /** Saves or restores the noise. Its slow component is included only if `continues` says that the running episodes are saved too. */
  state(fields: StateFields, continues: boolean): void {
    if (continues) fields.array('slowNoise', this.#slow)
    else if (fields.restoring) this.#slow.fill(0)
    this.#correlatedShare = numberField(fields, 'noiseShare', this.#correlatedShare)
  }
}

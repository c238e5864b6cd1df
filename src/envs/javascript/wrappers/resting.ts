/**
 * An instance that rests between the end of an episode and an evaluation's next reset. It leaves out the vector's own reset after the
 * episode, which would skip an entry of a test set and may take seconds, and all steps until the next reset. The bridge's resting.py does
 * the same in Python.
 */
import type { Ahead, Environment, ResetOptions, ResetResult, StepResult } from '../../contract/types.ts'
import { Wrapper } from './wrapper.ts'

export class Resting extends Wrapper implements Environment {
  readonly ahead: Ahead | undefined
  #begun: ResetResult | null = null
  #hasEnded = false
  #rests = false

  constructor(inner: Environment) {
    super(inner)
    const { ahead } = inner
    this.ahead = ahead && {
      ...ahead,
      reset: (options) => (this.#skips(options) ? undefined : ahead.reset(options)),
      step: (action) => (this.#rests ? undefined : ahead.step(action)),
    }
  }

  reset(options?: ResetOptions): ResetResult {
    this.#rests = this.#skips(options)
    this.#hasEnded = false
    if (!this.#rests) this.#begun = this.inner.reset(options)
    return this.#begun!
  }

  step(action: number | Float32Array): StepResult {
    if (this.#rests)
      return { observation: this.#begun!.observation, info: this.#begun!.info, reward: 0, terminated: false, truncated: false }
    const result = this.inner.step(action)
    this.#hasEnded = result.terminated || result.truncated
    return result
  }

  #skips(options: ResetOptions | undefined): boolean {
    return this.#hasEnded && options?.seed === undefined
  }
}

/** Counts the faults of an environment or a vector environment, and decides when to give up on it. */

import { checking } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { BROKEN_EPISODES_MAX, ENVIRONMENT_FAULTS_MAX, ENVIRONMENT_RECOVERED_STEPS } from '../limits.ts'
import { isTooManyRows, TOO_MANY_ROWS } from '../max-rows.ts'
import { isPromiseRefusal } from '../module/promises.ts'
import { instanceSeed, seedAfter } from '../seeds.ts'

export class Patience {
  readonly #name: string
  #faults = 0
  /** The faults since the last complete episode, or since ENVIRONMENT_RECOVERED_STEPS consecutive good steps. */
  #inARow = 0
  /** The faults since the last good step. */
  #faultsSinceGoodStep = 0
  #goodSteps = 0

  /** `name` is the subject that begins each message, such as "Environment 3 of Shop-v0". */
  constructor(name: string) {
    this.#name = name
  }

  /** Records a good step. `over` is true if the step ended an episode. */
  stepped(over: boolean): void {
    this.#faultsSinceGoodStep = 0
    if (++this.#goodSteps === ENVIRONMENT_RECOVERED_STEPS || over) this.#inARow = 0
  }

  /**
   * Counts a fault, and returns a message that describes the fault. Throws the error `environment_failed` after too many faults. An error
   * that recreating the instance would not fix is rethrown at once. `seed` is that of the `reset` that threw, if it had one.
   */
  failed(error: unknown, seed?: number): string {
    if (isTooManyRows(error) || isPromiseRefusal(error) || (error instanceof GrapevineError && error.data.isFinal === true)) throw error
    const reason = messageOf(error).replace(/\.$/, '')
    const where = seed === undefined ? '' : ` in reset with the seed ${instanceSeed(seed)}`
    this.#faults++
    this.#goodSteps = 0
    this.#inARow++
    if (++this.#faultsSinceGoodStep <= ENVIRONMENT_FAULTS_MAX && this.#inARow <= BROKEN_EPISODES_MAX)
      return `${this.#name} was recreated: ${reason}${where}.`
    const message = `${this.#name} is given up because it failed ${this.#inARow} times in a row, at last with "${reason}"${where}; ${checking()}.`
    const thrown = !(error instanceof GrapevineError)
    const stillSteps = this.#faultsSinceGoodStep <= ENVIRONMENT_FAULTS_MAX
    const data = { reason, thrown, stillSteps, lastFault: `it ${thrown ? 'threw' : 'failed with'} "${reason}"${where}` }
    throw Object.assign(new GrapevineError('environment_failed', 'local', message, data), thrown && { cause: error })
  }

  /** A seed that is derived from `seed` and changes with each fault, so that the episode that led to a fault is not replayed. */
  freshSeed(seed: number): number {
    return seedAfter(seed, this.#faults)
  }
}

/** Whether `error` says that an environment failed or hung too often in a row, or returned too many rows. */
export function isEnvironmentGivenUp(error: unknown): boolean {
  return error instanceof GrapevineError && ['environment_failed', 'environment_hung', TOO_MANY_ROWS].includes(error.code)
}

/** Closes an environment after a fault. An error of `close` is dropped, because the original fault is the one to report. */
export function closeBroken(environment: { close(): void }): void {
  try {
    environment.close()
  } catch {}
}

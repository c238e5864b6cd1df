/** When what fails again and again is given up: an environment, or a whole vector of them, that does nothing else. */
import { checking } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { BROKEN_EPISODES_MAX, ENVIRONMENT_FAULTS_MAX, ENVIRONMENT_RECOVERED_STEPS } from '../limits.ts'

/** Odd and far from every small multiple: seeds after faults do not meet those of neighbouring rows. */
const SEED_STRIDE = 0x9e3779b1
const SEEDS = 4_294_967_296

export class Patience {
  readonly #name: string
  #faults = 0
  /** Since a whole episode, or ENVIRONMENT_RECOVERED_STEPS steps in a row. */
  #inARow = 0
  /** Since a step that went well. */
  #barren = 0
  #goodSteps = 0

  /** `name`: as a sentence begins that says what failed. */
  constructor(name: string) {
    this.#name = name
  }

  /** A step went well; `over`: an episode ended with it. */
  stepped(over: boolean): void {
    this.#barren = 0
    if (++this.#goodSteps === ENVIRONMENT_RECOVERED_STEPS || over) this.#inARow = 0
  }

  /** Counts a fault, and says it in a sentence. Throws `environment_failed` once there were too many. */
  failed(error: unknown): string {
    const reason = messageOf(error).replace(/\.$/, '')
    this.#faults++
    this.#goodSteps = 0
    this.#inARow++
    if (++this.#barren <= ENVIRONMENT_FAULTS_MAX && this.#inARow <= BROKEN_EPISODES_MAX) return `${this.#name} was recreated: ${reason}.`
    const message = `${this.#name} is given up because it failed ${this.#inARow} times in a row, at last with "${reason}"; ${checking()}.`
    throw new GrapevineError('environment_failed', 'local', message, { reason, thrown: !(error instanceof GrapevineError) })
  }

  /** Other than `seed`, and than every one before: what led to a fault does not come back by itself. */
  freshSeed(seed: number): number {
    return (seed + this.#faults * SEED_STRIDE) % SEEDS
  }
}

/** Whether `error` says that an environment failed or hung too often in a row. */
export function isEnvironmentGivenUp(error: unknown): boolean {
  return error instanceof GrapevineError && (error.code === 'environment_failed' || error.code === 'environment_hung')
}

/**
 * Shared rollouts for an algorithm that corrects for other peers' policies with importance weights. Every peer makes one update from each
 * rollout, whichever peer collected it, in the order of arrival. A rollout that is too old by its turn is dropped.
 */
import type { RolloutFormat, SharedExperience } from '../../ports/experience.ts'
import { seededRandom } from '../../util/random.ts'
import { Experience } from '../collect/experience.ts'
import { PARTS_OF_ROLLOUT } from '../limits.ts'
import type { ForeignRolloutsOptions, OthersRollouts } from './foreign-rollouts.ts'
import type { Part } from './parts.ts'
import { arePlausible, fill, formatOf, largestReward, sharedRollout } from './sharing.ts'

export class EveryRollout implements OthersRollouts {
  readonly format: RolloutFormat
  readonly #maxLag: number
  /** Distinguishes this peer's rollouts from other peers'. */
  readonly #id: number
  readonly #next: Experience
  /** The rollouts in order of arrival, each with the update count at its arrival. */
  readonly #waiting: { readonly rollout: Part; readonly since: number }[] = []
  readonly #unshown: Part[] = []
  #number = 0
  #largestReward = 0
  #updates = 0
  #taken = 0
  #dropped = 0

  constructor({ shape, actionSpace, maxLag }: Omit<ForeignRolloutsOptions, 'share'>, actorSeed: number) {
    this.format = { ...formatOf(shape, actionSpace), parts: [] }
    this.#maxLag = maxLag
    this.#id = seededRandom(actorSeed, 'collector').uint32()
    this.#next = new Experience(shape)
  }

  saw(experience: Experience): void {
    this.#largestReward = largestReward(experience.rewards, this.#largestReward)
    this.#unshown.push({ ...sharedRollout(experience), part: { collector: this.#id, number: ++this.#number, steps: 0, normalisers: [] } })
    if (this.#unshown.length > PARTS_OF_ROLLOUT) this.#unshown.shift()
  }

  updated(): void {
    this.#updates++
  }

  /** The next waiting rollout, in a buffer that the next call overwrites. */
  next(): Experience | null {
    for (let first = this.#waiting.shift(); first !== undefined; first = this.#waiting.shift()) {
      if (this.#updates - first.since > this.#maxLag) {
        this.#dropped++
        continue
      }
      this.#taken++
      fill(this.#next, first.rollout)
      return this.#next
    }
    return null
  }

  offer(): Part | null {
    return this.#unshown.shift() ?? null
  }

  take(_author: string, experience: SharedExperience): boolean {
    if (experience.kind !== 'rollout' || experience.part === undefined) return false
    if (!arePlausible(experience.rewards, this.#largestReward)) return false
    this.#waiting.push({ rollout: experience as Part, since: this.#updates })
    if (this.#waiting.length > this.#maxLag) {
      this.#waiting.shift()
      this.#dropped++
    }
    return true
  }

  get lateSteps(): number {
    return this.#dropped * this.format.steps * this.format.environments
  }

  describe(statistics: Record<string, number>): void {
    statistics['train/foreign_rollouts'] = this.#taken
    statistics['train/foreign_dropped'] = this.#dropped
  }
}

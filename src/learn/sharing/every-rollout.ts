/**
 * Rollouts that several peers collect together, for an algorithm that corrects by importance weights: every peer makes one update of each rollout,
 * whoever collected it, in the order in which they come. One that is too old when its turn comes is dropped.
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
  /** Tells this peer's rollouts from others'. */
  readonly #id: number
  readonly #next: Experience
  /** In the order in which they came, with the updates made then. */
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

  /** Overwritten by the next. */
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

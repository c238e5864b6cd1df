/**
 * Other peers' rollouts, for an algorithm that corrects for their policies with importance weights. The newest rollout of each sending peer
 * waits for its turn. At most one in any 1 / share consecutive updates uses another peer's rollout, and at most one in any 1 /
 * MAX_SENDER_SHARE uses one sender's.
 */
import type { Space } from '../../envs/contract/types.ts'
import type { RolloutFormat, SharedExperience, SharedRollout } from '../../ports/experience.ts'
import { setLatest } from '../../util/latest.ts'
import { Experience, type ExperienceShape } from '../collect/experience.ts'
import { MAX_FOREIGN_SENDERS, MAX_FOREIGN_SHARE, MAX_SENDER_SHARE } from '../limits.ts'
import { arePlausible, fill, formatOf, type Sharing, sharedRollout } from './sharing.ts'

interface ForeignRolloutsOptions {
  readonly shape: ExperienceShape
  readonly actionSpace: Space
  /** Share of the updates that may be made from others' rollouts. */
  readonly share: number
  /** A rollout that has waited for more than this many updates is dropped. */
  readonly maxLag: number
}

interface Waiting {
  readonly experience: Experience
  /** The update count when the rollout arrived. */
  readonly since: number
}

export class ForeignRollouts implements Sharing {
  readonly format: RolloutFormat
  readonly #options: ForeignRolloutsOptions
  readonly #spacing: number
  readonly #senderSpacing: number
  readonly #waiting = new Map<string, Waiting>()
  /** For each sending peer, the number of the last update that used one of its rollouts. */
  readonly #lastOf = new Map<string, number>()
  readonly #own: Experience
  /** True until `#own` has been offered to other peers. */
  #isNew = false
  #largestReward = 0
  #last = Number.NEGATIVE_INFINITY
  #updates = 0
  #taken = 0
  #dropped = 0

  constructor(options: ForeignRolloutsOptions) {
    const { shape, actionSpace, share } = options
    this.format = formatOf(shape, actionSpace)
    this.#options = options
    this.#spacing = Math.ceil(1 / Math.min(share, MAX_FOREIGN_SHARE) - 1e-9)
    this.#senderSpacing = Math.ceil(1 / Math.min(share, MAX_SENDER_SHARE) - 1e-9)
    this.#own = new Experience(shape)
  }

  /** Reports one of this peer's own rollouts, which was or will be used for an update. */
  saw(experience: Experience): void {
    for (const reward of experience.rewards) this.#largestReward = Math.max(this.#largestReward, Math.abs(reward))
    fill(this.#own, experience)
    this.#isNew = true
  }

  /** Reports that an update was made, from any rollout. */
  updated(): void {
    this.#updates++
  }

  /** Another peer's rollout for the next update, or null if none is due. */
  next(): Experience | null {
    const next = this.#updates + 1
    if (next - this.#last < this.#spacing) return null
    for (const [sender, { experience, since }] of this.#waiting) {
      if (this.#updates - since > this.#options.maxLag) {
        this.#waiting.delete(sender)
        this.#dropped++
        continue
      }
      if (next - (this.#lastOf.get(sender) ?? Number.NEGATIVE_INFINITY) < this.#senderSpacing) continue
      this.#waiting.delete(sender)
      this.#last = next
      setLatest(this.#lastOf, sender, next, MAX_FOREIGN_SENDERS)
      this.#taken++
      return experience
    }
    return null
  }

  offer(): SharedRollout | null {
    if (!this.#isNew) return null
    this.#isNew = false
    return sharedRollout(this.#own)
  }

  take(sender: string, rollout: SharedExperience): boolean {
    if (rollout.kind !== 'rollout') return false
    if (!arePlausible(rollout.rewards, this.#largestReward)) return false
    const experience = new Experience(this.#options.shape)
    fill(experience, rollout)
    // A sender keeps its position in the queue, but its rollout is replaced by the newest.
    const since = this.#updates
    this.#waiting.set(sender, { experience, since })
    if (this.#waiting.size > MAX_FOREIGN_SENDERS) this.#waiting.delete(this.#waiting.keys().next().value!)
    return true
  }

  describe(statistics: Record<string, number>): void {
    statistics['train/foreign_rollouts'] = this.#taken
    statistics['train/foreign_dropped'] = this.#dropped
  }
}

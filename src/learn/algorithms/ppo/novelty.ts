/**
 * An exploration bonus for the first visit of an observation within an episode. It is added to standardised advantages and never to
 * rewards, so it has no unit, and neither the critic nor a reported return contains it. [Episodic novelty: Wang et al. 2023, "Revisiting
 * Intrinsic Reward for Exploration in Procedurally Generated Environments"]
 */
import type { Span } from '../../../envs/contract/spans.ts'
import type { Episodes } from '../../collect/episodes.ts'
import type { ObservationRows } from '../../collect/observation-rows.ts'
import type { Trajectory } from '../../maths/returns.ts'
import type { StateFields } from '../../state.ts'

/**
 * The bits in one environment's set of visited observations. Hash collisions hide a few first visits in episodes with over 1,000 distinct
 * observations.
 */
const VISITED_BITS = 8_192
/** The 32-bit words per environment: its visited set, and then the number of steps since its last first visit. */
const WORDS = VISITED_BITS / 32 + 1

/** Steps without a first visit after which the set is emptied, so that an episode that never ends keeps its bonus. */
const MOST_STALE_STEPS = 100

/** Discount by which an action gets credit for the first visits that follow it. */
const CREDIT_DECAY = 0.8

/**
 * Rewards count as rare while at least `failedShare` of the episodes have the lowest return, and an episode with a higher return comes on
 * average at most once in `stepsApart` steps.
 */
const RARE = { failedShare: 0.5, stepsApart: 1_000 }

/** The rarity of rewards: 1 while no episode has exceeded the lowest return, falling to 0 when rewards are no longer rare. */
export function rarityOfRewards({ shareOfLowest, lengthMean }: Pick<Episodes, 'shareOfLowest' | 'lengthMean'>): number {
  if (lengthMean === null) return 1
  const succeeded = 1 - shareOfLowest
  return Math.max(0, 1 - succeeded * Math.max(1 / (1 - RARE.failedShare), RARE.stepsApart / lengthMean))
}

export class Novelty {
  /** The set of visited observations of each environment [environments, WORDS]. */
  #visited: Int32Array

  readonly #unseen: readonly Span[]

  /** The parts `unseen` do not tell observations apart, because only the critic reads them. */
  constructor(environments: number, unseen: readonly Span[] = []) {
    this.#unseen = unseen
    this.#visited = new Int32Array(environments * WORDS)
  }

  /**
   * Adds `weight` times the bonus of each action to `advantages`. `observations` [T * B, d] are those from which the trajectory's actions
   * were chosen.
   */
  add(trajectory: Trajectory, observations: ObservationRows, weight: number, advantages: Float32Array): void {
    const { environments, discounts, truncated } = trajectory
    const isFirst = this.#firstVisits(trajectory, observations)
    const share = isFirst.reduce((sum, flag) => sum + flag, 0) / isFirst.length
    const ahead = new Float64Array(environments)
    for (let i = isFirst.length - environments - 1; i >= 0; i--) {
      const column = i % environments
      // The mean is subtracted, so that the bonus gives no incentive to make an episode longer.
      ahead[column] = discounts[i] === 0 || truncated[i] === 1 ? 0 : isFirst[i + environments]! - share + CREDIT_DECAY * ahead[column]!
      advantages[i]! += weight * ahead[column]!
    }
  }

  state(fields: StateFields): void {
    if (!fields.restoring || fields.has('visited', this.#visited.length)) fields.array('visited', this.#visited)
  }

  #firstVisits({ steps, environments, discounts, truncated }: Trajectory, observations: ObservationRows): Uint8Array {
    if (this.#visited.length !== environments * WORDS) this.#visited = new Int32Array(environments * WORDS)
    const visited = this.#visited
    const isFirst = new Uint8Array(steps * environments)
    const observation = new Float32Array(observations.width)
    const words = new Int32Array(observation.buffer)
    for (let i = 0; i < isFirst.length; i++) {
      const own = (i % environments) * WORDS
      observations.read(i, observation, 0)
      for (const { from, size } of this.#unseen) observation.fill(0, from, from + size)
      const bit = hashOf(words) % VISITED_BITS
      isFirst[i] = 1 - ((visited[own + (bit >> 5)]! >>> (bit & 31)) & 1)
      visited[own + (bit >> 5)]! |= 1 << (bit & 31)
      const stale = isFirst[i] === 1 ? 0 : visited[own + WORDS - 1]! + 1
      visited[own + WORDS - 1] = stale
      if (discounts[i] === 0 || truncated[i] === 1 || stale > MOST_STALE_STEPS) visited.fill(0, own, own + WORDS)
    }
    return isFirst
  }
}

/** Multiplicative hashing. Floats that are small whole numbers differ only in their high bits, so these are folded down in every round. */
function hashOf(words: Int32Array): number {
  let hash = 0
  for (let i = 0; i < words.length; i++) {
    hash = Math.imul(hash ^ words[i]! ^ 1, 0x9e3779b1)
    hash ^= hash >>> 15
  }
  return hash >>> 8
}

/** The conditions that a run of `worth` draws from its seed and task, so that no rule can be tuned to one pace, link or kind of budget. */
import { seededRandom } from '../../../src/util/random.ts'
import type { Flags } from '../runner/study.ts'

export interface Conditions {
  /** The virtual seconds that a peer takes for S steps. */
  readonly seconds: number
  /** The flags of the link. */
  readonly link: Flags
  /** Whether the peers know how many steps they will make. If not, their schedules are those of a run that is stopped by hand. */
  readonly hasBudget: boolean
}

export const PLAIN: Conditions = { seconds: 60, link: {}, hasBudget: true }

/** The range of `seconds`, from which it is drawn on a logarithmic scale. */
const SECONDS = { least: 30, most: 240 }

/** A LAN, homes in one country, and homes on several continents. */
const LINKS: readonly Flags[] = [
  {},
  { latency: '10ms-30ms', bandwidth: '40Mbit/s' },
  { latency: '50ms-150ms', bandwidth: '10Mbit/s', loss: '0.01' },
]

const SHARE_WITH_BUDGET = 0.75

/** All sides of a task draw the same conditions from a seed. */
export function conditionsOf(task: string, seed: number): Conditions {
  const random = seededRandom(seed, 'conditions', task)
  return {
    seconds: SECONDS.least * (SECONDS.most / SECONDS.least) ** random.uniform(),
    link: LINKS[random.below(LINKS.length)]!,
    hasBudget: random.uniform() < SHARE_WITH_BUDGET,
  }
}

/** Counts the peers of `--hosts` or of a scheduler's job, so that each plans its machine for their number. The count enters no manifest. */
import { ranksInJob } from '../util/ranks.ts'
import type { GivenSettings } from './flags.ts'
import { MAX_EXPECTED_PEERS } from './limits.ts'
import type { Variables } from './machines/rendezvous.ts'

/** The number of peers that will train, or null if neither a launcher nor a scheduler says. `--expect` overrides their count. */
export function plannedPeersOf(given: GivenSettings, variables: Variables): number | null {
  const launched = given.hosts?.reduce((sum, { peers }) => sum + peers, given.observe === true ? 0 : 1)
  const counted = launched ?? (given.rendezvous === undefined ? given['planned-peers'] : ranksInJob(variables)) ?? null
  return counted === null ? null : (given.expect ?? Math.min(counted, MAX_EXPECTED_PEERS))
}

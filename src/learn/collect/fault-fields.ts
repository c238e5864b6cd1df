/** Saves and restores what the penalty for faults remembers. */
import type { FaultAccount } from '../../envs/wrappers/layer.ts'
import { type StateFields, startedField } from '../state.ts'

/** Saves or restores the totals of each lane. `saved` replaces them when saving. A lane that the saved learner did not have begins anew. */
export function faultTotalFields(fields: StateFields, accounts: readonly FaultAccount[], saved?: readonly Float64Array[]): void {
  for (const [lane, { totals }] of accounts.entries()) {
    const name = `faults/totals/${lane}`
    if (!fields.restoring) fields.array(name, saved?.[lane] ?? totals)
    else if (fields.has(name)) fields.array(name, totals)
  }
}

/** Saves or restores the returns and lengths of the running episodes. Call this only if those episodes continue. */
export function faultEpisodeFields(fields: StateFields, { episodes }: FaultAccount): void {
  startedField(fields, 'faults/episodes', episodes)
}

/**
 * Keeps a ledger's size bounded in a run that peers keep joining and leaving. The entries of departed peers with the fewest steps are
 * replaced by their sum. Each holder does this for itself, and the merge then takes the sum with the highest `mostSteps`.
 */
import type { Entries } from '../../ports/ledger.ts'
import type { PeerId } from '../../ports/network.ts'

/** The most departed peers of one side, trusted or guest, that keep their entries. Beyond that, half of them are summed. */
export const MAX_DEPARTED = 512

/** `entries` without the departed peers that a sum up to `mostSteps` has counted already. */
export function withoutSummed({ byPeer, summed }: Entries, mostSteps: number, isHeard: (id: PeerId) => boolean): Entries {
  if (mostSteps === 0) return { byPeer, summed }
  return { byPeer: Object.fromEntries(Object.entries(byPeer).filter(([id, { steps }]) => steps > mostSteps || isHeard(id))), summed }
}

/** The sum of all steps stays as it is. */
export function bounded(entries: Entries, isHeard: (id: PeerId) => boolean, most = MAX_DEPARTED): Entries {
  const { byPeer, summed } = entries
  const departed = Object.entries(byPeer).filter(([id]) => !isHeard(id))
  if (departed.length <= most) return entries
  const ascending = departed.map(([, { steps }]) => steps).sort((a, b) => a - b)
  const mostSteps = Math.max(1, summed.mostSteps, ascending[departed.length - Math.ceil(most / 2) - 1]!)
  const small = ascending.filter((steps) => steps > 0 && steps <= mostSteps)
  const sum = { peers: summed.peers + small.length, steps: small.reduce((all, steps) => all + steps, summed.steps), mostSteps }
  return withoutSummed({ byPeer, summed: sum }, mostSteps, isHeard)
}

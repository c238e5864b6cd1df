/** The members of a simulated search, which a comparison evaluates in the place of its peers' replicas. */
import { type SavedMember, savedMembers } from '../../learn/search/saved.ts'
import type { SimulatedNode } from '../node.ts'

/** Of all peers that are up, the highest latest score first; none where the run is no search. */
export function membersOf(peers: readonly SimulatedNode[]): SavedMember[] {
  const score = ({ scores }: SavedMember) => scores.at(-1)?.mean ?? -Number.MAX_VALUE
  return peers
    .flatMap(({ core }) => (core === null ? [] : savedMembers(core.saveState({ replay: false }))))
    .sort((a, b) => score(b) - score(a))
}

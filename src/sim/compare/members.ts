/** The candidates of a simulated hyperparameter search. A comparison evaluates the best of them instead of a peer's replica. */
import { type SavedCandidate, savedCandidates } from '../../learn/search/saved.ts'
import type { SimulatedNode } from '../node.ts'

/** The candidates of all simulated peers, highest latest score first. Empty if the run is not a search. */
export function membersOf(peers: readonly SimulatedNode[]): SavedCandidate[] {
  const score = ({ scores }: SavedCandidate) => scores.at(-1)?.mean ?? -Number.MAX_VALUE
  return peers
    .flatMap(({ core }) => (core === null ? [] : savedCandidates(core.saveState({ replay: false }))))
    .sort((a, b) => score(b) - score(a))
}

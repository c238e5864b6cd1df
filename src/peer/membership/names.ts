/** Names for a person to tell peers by. */
import type { PeerId } from '../../ports/network.ts'

/** Characters of its id that follow a name which several peers have: among a hundred such peers, two have the same in one swarm of 2,000. */
const ID_CHARACTERS = 4

/** By peer, without those that have none. A name that several have is followed by the end of each one's id, the same on every peer that shows it. */
export function distinctNames(names: readonly (readonly [PeerId, string | null])[]): ReadonlyMap<PeerId, string> {
  const named = names.filter((entry): entry is readonly [PeerId, string] => entry[1] !== null)
  const uses = new Map<string, number>()
  for (const [, name] of named) uses.set(name, (uses.get(name) ?? 0) + 1)
  return new Map(named.map(([id, name]) => [id, uses.get(name) === 1 ? name : `${name}-${id.slice(-ID_CHARACTERS)}`]))
}

/** Display names that let a user tell peers apart. */
import type { TrustScope } from '../../observe/events.ts'
import type { PeerId } from '../../ports/network.ts'
import { MAX_PEER_NAME_LENGTH } from '../../wire/limits.ts'

/**
 * How many characters of its id are appended to a name that several peers share. If a hundred peers share a name, the chance that two also
 * get the same suffix is about 1 in 2,000.
 */
const ID_CHARACTERS = 4

/**
 * The name of a peer that was given none. It always has the end of the peer's id, so that the name does not change when a second peer starts
 * on the same machine.
 */
export function defaultName(machine: string, id: PeerId): string {
  return withId(machine.slice(0, MAX_PEER_NAME_LENGTH - 1 - ID_CHARACTERS), id)
}

/** The name that a peer sends. Everybody can read a guest's name, so a guest does not send the default one, which holds its machine's name. */
export function sentName(name: string | null, id: PeerId, scope: TrustScope): string | null {
  return scope === 'none' && name?.endsWith(withId('', id)) ? null : name
}

function withId(name: string, id: PeerId): string {
  return `${name}-${id.slice(-ID_CHARACTERS)}`
}

/**
 * The display name of each peer that has a name. A shared name gets the end of the peer's id appended, so every peer shows the same result.
 */
export function distinctNames(names: readonly (readonly [PeerId, string | null])[]): ReadonlyMap<PeerId, string> {
  const named = names.filter((entry): entry is readonly [PeerId, string] => entry[1] !== null)
  const uses = new Map<string, number>()
  for (const [, name] of named) uses.set(name, (uses.get(name) ?? 0) + 1)
  return new Map(named.map(([id, name]) => [id, uses.get(name) === 1 ? name : withId(name, id)]))
}

/**
 * Adds the names that untrusted peers claim to the `trusted` names. A claim never changes a trusted peer's name, and is dropped if it cannot
 * be told from another name.
 */
export function withClaimedNames(
  trusted: ReadonlyMap<PeerId, string>,
  claims: readonly (readonly [PeerId, string | null])[],
): ReadonlyMap<PeerId, string> {
  const names = new Map(trusted)
  const taken = new Set(trusted.values())
  for (const [id, claimed] of distinctNames(claims.filter(([id]) => !trusted.has(id)))) {
    const name = taken.has(claimed) ? withId(claimed, id) : claimed
    if (!taken.has(name)) names.set(id, name)
    taken.add(name)
  }
  return names
}

/** Replaces the id in each "peer ID" of `message` with that peer's name, if known. Ids in addresses and commands are left unchanged. */
export function withNames(message: string, names: ReadonlyMap<PeerId, string>): string {
  return message.replace(/(?<=\b[Pp]eer )\w+/g, (id) => names.get(id) ?? id)
}

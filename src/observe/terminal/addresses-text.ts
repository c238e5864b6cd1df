/** Chooses which addresses to show the user. A machine with several interfaces has a dozen, and one is enough. */
import { isLoopback } from '../../util/addresses/address.ts'

/** Up to this many addresses are all listed, because one address and the note about the rest would take as many lines. */
const MAX_LISTED = 2

/** The address most likely to work from another machine. IPv4 comes first because not every network has IPv6, and loopback comes last. */
export function bestAddress(addresses: readonly string[]): string | undefined {
  const rank = (address: string) => (isLoopback(address) ? 2 : Number(address.startsWith('/ip6/')))
  return addresses.toSorted((a, b) => rank(a) - rank(b))[0]
}

/** The lines that list a peer's addresses. A relay address is always included, because it may be the only one that works. */
export function addressLines(addresses: readonly string[]): readonly string[] {
  if (addresses.length <= MAX_LISTED) return addresses
  const relayed = addresses.filter((address) => address.includes('/p2p-circuit'))
  const shown = new Set([addresses, relayed].flatMap((some) => bestAddress(some) ?? []))
  return [...shown, `and ${addresses.length - shown.size} more, which --json lists`]
}

/**
 * Sorts a peer's addresses by how widely they are reachable, which decides the order for advertising and dialling them. The functions are
 * pure.
 */
import { isLoopback, isRelayed } from './address.ts'
import { networkOf } from './address-range.ts'

/**
 * From where an address can be reached, widest first:
 * - `public`: from anywhere.
 * - `relay`: through a relay.
 * - `local`: from the peer's own network.
 * - `spare`: an additional IPv6 address with the same reach as an earlier one. A machine often has several.
 * - `bridge`: from containers and virtual machines on the peer's machine.
 * - `loopback`: from the peer's machine only.
 */
const REACHES = ['public', 'relay', 'local', 'spare', 'bridge', 'loopback'] as const

type Reach = (typeof REACHES)[number]

const NOBODY: ReadonlySet<string> = new Set()

/**
 * Sorts addresses with the most widely reachable first; ties keep their order. `bridges` are the IP addresses that only the machine's own
 * containers and virtual machines can reach.
 */
export function byReach(addresses: readonly string[], bridges: ReadonlySet<string> = NOBODY): readonly string[] {
  const taken = new Set<Reach>()
  const ranked = addresses.map((address) => {
    const reach = reachOf(address, bridges)
    const isSpare = address.startsWith('/ip6/') && (reach === 'public' || reach === 'local') && taken.has(reach)
    if (address.startsWith('/ip6/')) taken.add(reach)
    return { address, rank: REACHES.indexOf(isSpare ? 'spare' : reach) }
  })
  return ranked.sort((a, b) => a.rank - b.rank).map(({ address }) => address)
}

/** Sorts addresses for dialling. Relayed ones come last, because parameters cannot be sent through a relay. */
export function toDial(addresses: readonly string[]): readonly string[] {
  const sorted = byReach(addresses)
  return [...sorted.filter((address) => !isRelayed(address)), ...sorted.filter(isRelayed)]
}

function reachOf(address: string, bridges: ReadonlySet<string>): Reach {
  if (isRelayed(address)) return 'relay'
  if (isLoopback(address)) return 'loopback'
  if (bridges.has(address.split('/')[2] ?? '')) return 'bridge'
  // A DNS name counts as public, because a peer that announces one intends others to use it.
  return networkOf(address)?.isPublic === false ? 'local' : 'public'
}

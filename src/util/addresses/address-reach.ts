/** Which addresses of a peer lead to it from furthest away, and so which to tell and to dial first. Pure. */
import { isLoopback, isRelayed } from './address.ts'
import { networkOf } from './address-range.ts'

/**
 * From everywhere; through a relay; from its own network; a further IPv6 address where there is one of the same reach already (a machine has
 * several at a time); from containers and virtual machines on it; from itself.
 */
const REACHES = ['public', 'relay', 'local', 'spare', 'bridge', 'loopback'] as const

type Reach = (typeof REACHES)[number]

const NOBODY: ReadonlySet<string> = new Set()

/** Those that reach furthest first, otherwise in the given order. `bridges`: IP addresses that only containers and virtual machines of their machine reach. */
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

/** In which order to dial: whoever is reached through a relay only can be sent no parameters, so that comes last. */
export function toDial(addresses: readonly string[]): readonly string[] {
  const sorted = byReach(addresses)
  return [...sorted.filter((address) => !isRelayed(address)), ...sorted.filter(isRelayed)]
}

function reachOf(address: string, bridges: ReadonlySet<string>): Reach {
  if (isRelayed(address)) return 'relay'
  if (isLoopback(address)) return 'loopback'
  if (bridges.has(address.split('/')[2] ?? '')) return 'bridge'
  // Whoever announces a name means it for others.
  return networkOf(address)?.isPublic === false ? 'local' : 'public'
}

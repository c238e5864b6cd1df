/**
 * Classifies an IP address: its address range, its subnet, and whether it is public. The range and the subnet serve to limit how many peers
 * from one place are averaged with.
 */
import { ipBytes } from './ip.ts'

export interface AddressRange {
  /** The IPv4 address, or for IPv6 the /64, which is what one customer gets. */
  readonly address: string
  /** The /24 of IPv4, the /48 of IPv6. */
  readonly subnet: string
  /** False for private, loopback, link-local and shared ranges. [RFC 1918, 4193, 4291, 6598] */
  readonly isPublic: boolean
}

/**
 * Classifies a multiaddr that begins with an IP address. Returns null for any other, and for a relayed one, whose IP address is the
 * relay's.
 */
export function networkOf(multiaddr: string): AddressRange | null {
  const [, kind, host] = multiaddr.split('/')
  if (host === undefined || multiaddr.includes('/p2p-circuit')) return null
  const bytes = kind === 'ip4' || kind === 'ip6' ? ipBytes(kind, host) : null
  if (bytes === null) return null
  return kind === 'ip4' ? ip4(bytes) : ip6(bytes)
}

function ip4(bytes: Uint8Array): AddressRange {
  const [a = 0, b = 0] = bytes
  const isPrivate = a === 10 || (a === 172 && b >= 16 && b < 32) || (a === 192 && b === 168) || (a === 100 && b >= 64 && b < 128)
  const isLocal = a === 127 || a === 0 || (a === 169 && b === 254)
  return { address: bytes.join('.'), subnet: `${bytes.subarray(0, 3).join('.')}.0/24`, isPublic: !isPrivate && !isLocal }
}

function ip6(bytes: Uint8Array): AddressRange {
  const groups = Array.from({ length: 8 }, (_, i) => 256 * bytes[2 * i]! + bytes[2 * i + 1]!)
  const mapped = groups.slice(0, 5).every((group) => group === 0) && groups[5] === 0xffff
  if (mapped) return ip4(bytes.subarray(12))
  const part = (count: number) =>
    groups
      .slice(0, count)
      .map((group) => group.toString(16))
      .join(':')
  const first = groups[0]!
  const loopback = groups.slice(0, 7).every((group) => group === 0) && groups[7]! <= 1
  const isPublic = !loopback && (first & 0xfe00) !== 0xfc00 && (first & 0xffc0) !== 0xfe80
  return { address: `${part(4)}::/64`, subnet: `${part(3)}::/48`, isPublic }
}

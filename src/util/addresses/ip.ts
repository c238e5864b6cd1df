/** IP addresses as bytes, read by the multiaddr library. */
import { multiaddr } from '@multiformats/multiaddr'

/** The 4 bytes of an IPv4 address or the 16 of an IPv6 address. Null if `host` is not an address of that kind. */
export function ipBytes(kind: 'ip4' | 'ip6', host: string): Uint8Array | null {
  // Check the characters first. The library would treat a slash as the start of another protocol, and would accept a zone id or spaces.
  if (!/^[\da-f.:]+$/i.test(host)) return null
  try {
    // The first byte is the protocol's code.
    return multiaddr(`/${kind}/${host}`).bytes.subarray(1)
  } catch {
    return null
  }
}

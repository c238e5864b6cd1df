/** IP addresses as bytes, read by the multiaddr library. */
import { multiaddr } from '@multiformats/multiaddr'

/** The 4 bytes of an IPv4 address or the 16 of an IPv6 one; null where `host` is none of that kind. */
export function ipBytes(kind: 'ip4' | 'ip6', host: string): Uint8Array | null {
  // The library would take a slash for the next protocol, and a zone or spaces in its stride.
  if (!/^[\da-f.:]+$/i.test(host)) return null
  try {
    // Behind the protocol's code.
    return multiaddr(`/${kind}/${host}`).bytes.subarray(1)
  } catch {
    return null
  }
}

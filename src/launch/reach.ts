/** Finds which of a peer's addresses is reachable from this machine. Only a TCP connection is tried. */
import { connect, type Socket } from 'node:net'
import { setTimeout as wait } from 'node:timers/promises'
import { isLoopback, isRelayed } from '../util/addresses/address.ts'
import { HEAD_START_MS, REACH_MS } from './limits.ts'

/** Opens a socket to a TCP multiaddr. */
export function connectTo(address: string): Socket {
  const [, , host, , port] = address.split('/')
  return connect({ host: host!, port: Number(port), noDelay: true })
}

/** The direct addresses that another machine might reach. Loopback addresses are included only if there are no others. */
export function outward(addresses: readonly string[]): readonly string[] {
  const direct = addresses.filter((address) => !isRelayed(address))
  return direct.every(isLoopback) ? direct : direct.filter((address) => !isLoopback(address))
}

/** The first address that accepts a connection, or null if none does. Earlier addresses get a head start. */
export async function firstReachable(addresses: readonly string[]): Promise<string | null> {
  const over = new AbortController()
  const attempt = async (address: string, i: number) => {
    await wait(i * HEAD_START_MS, undefined, { signal: over.signal })
    const socket = connectTo(address).setTimeout(REACH_MS)
    over.signal.addEventListener('abort', () => socket.destroy())
    await new Promise((resolve, reject) => socket.on('connect', resolve).on('error', reject).on('timeout', reject))
    return address
  }
  try {
    return await Promise.any(addresses.map(attempt)).catch(() => null)
  } finally {
    over.abort()
  }
}

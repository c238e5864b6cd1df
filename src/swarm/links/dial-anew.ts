/** A second connection to a peer that says nothing on its first. */
import type { Connection } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import type { Clock } from '../../ports/clock.ts'
import { isLoopback, isRelayed, readAddress } from '../../util/addresses/address.ts'
import { firstThatWorks } from '../../util/staggered.ts'
import type { Dials } from '../libp2p-internals.ts'
import { HEAD_START_MS, MAX_UPGRADE_ADDRESSES } from '../limits.ts'
import { Operation } from '../operation.ts'
import { KNOCK_MS } from './limits.ts'

export interface AnewOptions {
  readonly clock: Clock
  readonly dials: Dials
  /** Where its peer listens, each address with its identity. */
  readonly addresses: readonly string[]
  /** Called when a machine has taken a connection: from then on its peer has all the time that `signal` gives. */
  readonly onSocket: () => void
  readonly signal: AbortSignal
}

/** Rejects when no machine takes one within KNOCK_MS, or nobody with that identity is there. */
export function dialAnew(silent: Connection, { clock, dials, addresses, onSocket, signal }: AnewOptions): Promise<Connection> {
  const from = silent.remoteAddr.toString()
  const host = hostOf(from)
  // Another machine's loopback and bridges are ours as well; who answers there has another identity, and is not worth the handshake.
  const leading = addresses.filter(
    (address) => !isRelayed(address) && isLoopback(address) === isLoopback(from) && !('fault' in readAddress(address, 'dial')),
  )
  const ways = [...leading].sort((a, b) => Number(hostOf(b) === host) - Number(hostOf(a) === host)).slice(0, MAX_UPGRADE_ADDRESSES)
  if (ways.length === 0) return Promise.reject(new Error('nowhere to dial'))
  const attempt = async (address: string, unwanted: AbortSignal) => {
    const operation = new Operation(clock, unwanted)
    const untaken = operation.deadline(KNOCK_MS, () => new Error('unreachable'))
    const taken = () => {
      untaken.cancel()
      onSocket()
    }
    try {
      return await operation.race(dials.dial(multiaddr(address), { signal: operation.signal, onSocket: taken }))
    } finally {
      operation.end()
    }
  }
  return firstThatWorks(ways, { clock, attempt, headStartMs: HEAD_START_MS, signal })
}

function hostOf(address: string): string {
  return address.split('/')[2] ?? ''
}

/** Opens a second connection to a peer whose existing connection has gone silent. */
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
  /** The peer's listening addresses, each including its peer id. */
  readonly addresses: readonly string[]
  /**
   * Called when the remote machine accepts the TCP connection. From then on, only `signal` limits how long the peer may take to respond.
   */
  readonly onSocket: () => void
  readonly signal: AbortSignal
}

/** Rejects if no address accepts a TCP connection within KNOCK_MS, or if the expected peer is not at any of them. */
export function dialAnew(silent: Connection, { clock, dials, addresses, onSocket, signal }: AnewOptions): Promise<Connection> {
  const from = silent.remoteAddr.toString()
  const host = hostOf(from)
  // A remote peer's loopback address would lead to this machine, where a handshake could only find a different peer. So loopback addresses
  // are tried if and only if the silent connection uses one.
  const usable = addresses.filter(
    (address) => !isRelayed(address) && isLoopback(address) === isLoopback(from) && !('fault' in readAddress(address, 'dial')),
  )
  const candidates = [...usable].sort((a, b) => Number(hostOf(b) === host) - Number(hostOf(a) === host)).slice(0, MAX_UPGRADE_ADDRESSES)
  if (candidates.length === 0) return Promise.reject(new Error('nowhere to dial'))
  const attempt = async (address: string, cancelled: AbortSignal) => {
    const operation = new Operation(clock, cancelled)
    const connectDeadline = operation.deadline(KNOCK_MS, () => new Error('unreachable'))
    const onAccepted = () => {
      connectDeadline.cancel()
      onSocket()
    }
    try {
      return await operation.race(dials.dial(multiaddr(address), { signal: operation.signal, onSocket: onAccepted }))
    } finally {
      operation.end()
    }
  }
  return firstThatWorks(candidates, { clock, attempt, headStartMs: HEAD_START_MS, signal })
}

function hostOf(address: string): string {
  return address.split('/')[2] ?? ''
}

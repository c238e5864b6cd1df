/**
 * Probes an address where a libp2p dial failed without a clear cause, to see what the program there sends first. SSH and mail servers send
 * a banner and then wait. A web server replies to libp2p's greeting with an error, but that reply is lost if the connection breaks while we
 * are still writing. The probe therefore sends the greeting once, and then only listens.
 */
import { createConnection } from 'node:net'
import type { Clock } from '../../ports/clock.ts'
import { PROBE_TIMEOUT_MS } from '../limits.ts'
import { inTime } from '../operation.ts'

/** The first message from each side of a libp2p connection: a length byte, then the protocol name. [multistream-select 1.0] */
const GREETING = Buffer.from('\u0013/multistream/1.0.0\n')

/**
 * The length of the random nonce that each side of a private swarm sends first. Neither sends more until it has read the other's nonce.
 * [libp2p specs, pnet]
 */
export const NONCE_BYTES = 24

/** Classifies the program at `target` (a TCP multiaddr) by what it sends within PROBE_TIMEOUT_MS. Never rejects. */
export async function languageAt(
  target: string,
  clock: Clock,
  ...parents: readonly AbortSignal[]
): Promise<'libp2p' | 'private' | 'other' | 'silent'> {
  const [, , host = '', , port] = target.split('/')
  const socket = createConnection({ host, port: Number(port) })
  const answer = Promise.withResolvers<Buffer>()
  socket.on('connect', () => socket.write(GREETING))
  socket.on('data', answer.resolve)
  socket.on('error', answer.reject)
  socket.on('close', () => answer.reject(new Error('closed')))
  try {
    const received = await inTime(clock, PROBE_TIMEOUT_MS, parents, () => answer.promise)
    if (received.length === NONCE_BYTES && received.some((byte) => byte > 126)) return 'private'
    return GREETING.subarray(0, received.length).equals(received.subarray(0, GREETING.length)) ? 'libp2p' : 'other'
  } catch {
    return 'silent'
  } finally {
    socket.destroy()
  }
}

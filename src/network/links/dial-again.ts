/**
 * Dials with retries. On a busy machine a deadline can pass, so that a libp2p peer drops the handshake, or disconnects before it has
 * received our identity. Such a peer is dialled up to DIAL_ATTEMPTS times, and then the error is `timeout`. An address that falls silent
 * during the handshake is dialled once more. Every other result of `dial` is passed on unchanged.
 */
import type { NetworkErrorCode, PeerId } from '../../ports/network.ts'
import { readAddress } from '../../util/addresses/address.ts'
import { GrapevineError } from '../../util/errors.ts'
import { DIAL_ATTEMPTS } from '../limits.ts'
import { type Dialer, dial } from './dial.ts'
import { languageAt } from './probe.ts'

export async function dialAgain(dialer: Dialer, text: string, signal: AbortSignal): Promise<PeerId> {
  for (let retriesLeft = DIAL_ATTEMPTS - 1; ; retriesLeft--) {
    try {
      return await dial(dialer, text, signal)
    } catch (error) {
      if (!(error instanceof GrapevineError) || signal.aborted) throw error
      if (remoteTimedOut(error) && retriesLeft > 0) continue
      const protocol = brokeInHandshake(error) ? await probeProtocol(dialer, text, signal) : null
      // Retry once if the probe got no reply. The peer may have died during the handshake, and the next dial then reports its closed port.
      if (protocol === 'silent' && retriesLeft === DIAL_ATTEMPTS - 1) continue
      if (protocol !== 'libp2p') throw error
      if (retriesLeft === 0) throw handshakeTimeoutError(text, error.data)
    }
  }
}

/** True if the remote peer closed the connection because our identity did not reach it before its deadline. */
function remoteTimedOut({ code, data }: GrapevineError): boolean {
  return code === 'timeout' && data.waitedMs !== undefined
}

/** True if the dial failed during the handshake. A program that completed the handshake and is not Grapevine is not worth retrying. */
function brokeInHandshake({ code, data }: GrapevineError): boolean {
  return code === 'other_network' && data.inHandshake === true
}

/** Probes the address `text` to find out which protocol the program there speaks. */
async function probeProtocol({ clock, stopping }: Dialer, text: string, signal: AbortSignal): ReturnType<typeof languageAt> {
  const address = readAddress(text, 'dial')
  return 'target' in address ? languageAt(address.target, clock, signal, stopping) : 'other'
}

function handshakeTimeoutError(text: string, data: Readonly<Record<string, unknown>>): GrapevineError<NetworkErrorCode> {
  const message = `The peer at ${text} answered, but hung up ${DIAL_ATTEMPTS} times before both sides were known to each other: it, or this machine, is too busy; try again in a moment.`
  return new GrapevineError('timeout', 'network', message, data)
}

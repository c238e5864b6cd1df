/** Meeting peers behind NAT: through relays, by punching holes, and by asking the router for a port. */
import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { type DCUtRServiceComponents, dcutr } from '@libp2p/dcutr'
import type { Multiaddr } from '@multiformats/multiaddr'
import { dialsOf } from '../libp2p-internals.ts'
import * as limits from '../limits.ts'

export interface Relaying {
  /** Keep places for peers behind NAT, and pass their control messages on. */
  readonly relay: boolean
  /** Ask the router to open our port. */
  readonly upnp: boolean
  /** Where others saw our dials come from. */
  readonly observed: () => readonly Multiaddr[]
}

export function relayTransports() {
  return [
    circuitRelayTransport({
      maxInboundStopStreams: limits.MAX_CIRCUITS_PER_RELAY,
      maxOutboundStopStreams: limits.MAX_CIRCUITS_PER_RELAY,
      reservationCompletionTimeout: limits.HANDSHAKE_TIMEOUT_MS,
    }),
  ]
}

export async function relayServices({ relay, upnp, observed }: Relaying) {
  return {
    ...(relay ? { relay: relayServer() } : {}),
    // Given only to the peer that is to punch a hole; dialled from elsewhere these addresses lead nowhere.
    punch: (components: DCUtRServiceComponents) =>
      dcutr({ retries: limits.PUNCH_ROUNDS, timeout: limits.PUNCH_ROUND_MS })(punching(components, observed)),
    ...(upnp ? { upnp: await portMapping() } : {}),
  }
}

function punching(components: DCUtRServiceComponents, observed: Relaying['observed']): DCUtRServiceComponents {
  const { peerStore, registrar, transportManager, logger } = components
  const connectionManager: typeof components.connectionManager = Object.create(components.connectionManager)
  // libp2p's queue of dials would join these to others for the same peer, through the relay, with other roles in the handshake.
  connectionManager.openConnection = async (to, options) => {
    const dialled = (Array.isArray(to) ? to : []).slice(0, limits.MAX_OBSERVED)
    // The signal would end the socket even when it is open.
    const dialling = new AbortController()
    const giveUp = () => dialling.abort()
    options?.signal?.addEventListener('abort', giveUp, { once: true })
    const { signal } = dialling
    try {
      return await Promise.any(dialled.map((address) => dialsOf(components).dial(address, { ...options, signal })))
    } finally {
      options?.signal?.removeEventListener('abort', giveUp)
    }
  }
  const addressManager: typeof components.addressManager = Object.create(components.addressManager)
  addressManager.getAddresses = () => [...components.addressManager.getAddresses(), ...observed()]
  return { peerStore, registrar, connectionManager, transportManager, logger, addressManager }
}

/** Loaded when it is wanted: it brings a hundred modules. */
async function portMapping() {
  const { uPnPNAT } = await import('@libp2p/upnp-nat')
  return uPnPNAT({ autoConfirmAddress: true })
}

function relayServer() {
  return circuitRelayServer({
    hopTimeout: limits.HANDSHAKE_TIMEOUT_MS,
    maxInboundHopStreams: limits.MAX_CIRCUITS_PER_PEER,
    maxOutboundStopStreams: limits.MAX_CIRCUITS_PER_RELAY,
    reservations: {
      maxReservations: limits.MAX_RESERVATIONS,
      reservationTtl: limits.RESERVATION_MS,
      applyDefaultLimit: true,
      defaultDataLimit: BigInt(limits.MAX_CIRCUIT_BYTES),
      defaultDurationLimit: limits.MAX_CIRCUIT_MS,
    },
  })
}

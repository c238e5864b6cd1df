/** Configures libp2p's NAT traversal: circuit relays, hole punching and UPnP port mapping. */
import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { type DCUtRServiceComponents, dcutr } from '@libp2p/dcutr'
import type { Multiaddr } from '@multiformats/multiaddr'
import { dialsOf } from '../libp2p-internals.ts'
import * as limits from '../limits.ts'

export interface Relaying {
  /** Act as a relay: accept reservations from peers behind NAT, and forward their control messages. */
  readonly relay: boolean
  /** Ask the router to open our port. */
  readonly upnp: boolean
  /** This peer's external addresses, as observed by the peers that it dialled. */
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
    // Observed addresses are given only to a hole-punching partner, because an ordinary dial to them would fail.
    punch: (components: DCUtRServiceComponents) =>
      dcutr({ retries: limits.PUNCH_ROUNDS, timeout: limits.PUNCH_ROUND_MS })(punching(components, observed)),
    ...(upnp ? { upnp: await portMapping() } : {}),
  }
}

/** Adapts libp2p's components for hole punching (DCUtR): dials skip the dial queue, and our addresses include the `observed` ones. */
function punching(components: DCUtRServiceComponents, observed: Relaying['observed']): DCUtRServiceComponents {
  const { peerStore, registrar, transportManager, logger } = components
  const connectionManager: typeof components.connectionManager = Object.create(components.connectionManager)
  // Bypasses libp2p's dial queue, which would merge these dials with a relayed dial to the same peer that has different handshake roles.
  connectionManager.openConnection = async (to, options) => {
    const dialled = (Array.isArray(to) ? to : []).slice(0, limits.MAX_OBSERVED)
    // Uses a separate signal, because aborting the caller's signal later would close the socket even after it has connected.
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

/** Imports UPnP on demand, because it loads about a hundred modules. */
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

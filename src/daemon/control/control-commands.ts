/** What the command line may ask of a running peer, by the names of its commands; requests are not judged yet. */
import type { PeerStatus } from '../../observe/events.ts'
import { invitation } from './inviting.ts'
import { banPeer, type Doorkeeper, listPeers, unbanPeer } from './keeping-out.ts'

type Request = Readonly<Record<string, unknown>>

/** What an invite token may carry; null: this peer has none. */
export interface Keys {
  readonly swarmKey: Uint8Array | null
  readonly secret: Uint8Array | null
}

/** What the daemon around the peer adds. */
interface Daemon {
  readonly status: () => PeerStatus
  /** `all`: with the peers that it launched. */
  readonly stop: (all: boolean) => void
  readonly meet: (address: unknown) => Promise<unknown>
  /** Settles when it is written, or a warning has said why not. */
  readonly checkpoint: () => Promise<void>
}

export function controlCommands(
  door: Doorkeeper,
  { swarmKey, secret }: Keys,
  { status, stop, meet, checkpoint }: Daemon,
): Readonly<Record<string, (request: Request) => unknown>> {
  return {
    status,
    pause: () => door.peer.pause(),
    resume: () => door.peer.resume(),
    meet: ({ address }) => meet(address),
    invite: ({ withKey }) => invitation(door, withKey === true, swarmKey, secret),
    peers: () => listPeers(door),
    ban: (request) => banPeer(door, request),
    unban: (request) => unbanPeer(door, request),
    stop: ({ all }) => stop(all === true),
    checkpoint,
  }
}

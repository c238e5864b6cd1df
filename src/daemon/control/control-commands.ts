/** The handlers of the commands that the command line sends to a daemon's control socket, by command name. Requests arrive unvalidated. */
import type { PeerStatus } from '../../observe/events.ts'
import { invitation } from './inviting.ts'
import { type AccessControl, banPeer, listPeers, unbanPeer } from './keeping-out.ts'

type Request = Readonly<Record<string, unknown>>

/** The secrets that an invite token may carry. Each is null if this peer does not have it. */
export interface Keys {
  readonly swarmKey: Uint8Array | null
  readonly secret: Uint8Array | null
}

/** The parts of the daemon that the commands need besides the peer. */
interface Daemon {
  readonly status: () => PeerStatus
  /** With `all`, the peers launched with `--hosts` are stopped too. */
  readonly stop: (all: boolean) => void
  readonly meet: (address: unknown) => Promise<unknown>
  /** Resolves when the checkpoint is written, or a warning has said why not. */
  readonly checkpoint: () => Promise<void>
}

export function controlCommands(
  door: AccessControl,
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

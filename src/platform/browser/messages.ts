/** The messages between the page and the peer in its worker. They replace the requests that a dashboard sends to a daemon. */
export interface Beginning {
  /** The invite token, taken from the part of the link after `#`. */
  readonly invitation: string
  /** This tab's slot number, which selects its identity and stored data (see places.ts). */
  readonly place: number
  /** The share of one core that learning may use, in (0, 1]. */
  readonly share: number
}

/**
 * WebRTC signalling for connection number `line`; `words` is a session description (SDP). Only a page can create a connection, so the
 * worker asks the page. The worker sends null to get an offer, or the remote offer to get an answer, and the page replies with its own
 * description. A worker that made an offer then sends the remote answer. The result arrives as a `LinkResult`.
 */
export interface LinkSignal {
  readonly line: number
  readonly words: string | null
}

export type LinkResult = { readonly line: number } & ({ readonly port: MessagePort } | { readonly failed: string })

export type ToPeer =
  | LinkSignal
  | LinkResult
  | { readonly begin: Beginning }
  | { readonly ask: number; readonly path: string }
  | { readonly command: number; readonly name: string; readonly peer: string }
  | { readonly share: number }
  /** Asks for a checkpoint now, because the tab may be closed at any moment. */
  | { readonly keep: true }
  /** Subscribes to a stream or unsubscribes: the peer's status and events, or frames of its policy playing. */
  | { readonly follow: 'peer' | 'policy'; readonly on: boolean }

export type FromPeer =
  | LinkSignal
  /** The peer has joined the run. */
  | { readonly joined: true }
  /** The peer could not join. The string is the reason. */
  | { readonly ended: string }
  | { readonly answer: number; readonly value?: unknown; readonly error?: string }
  /** One message of a dashboard stream. */
  | { readonly stream: 'peer' | 'policy'; readonly name: string; readonly data: unknown }

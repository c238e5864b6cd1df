/** What the page and the peer in its worker say to each other: the questions and answers of the dashboard, without a daemon between them. */
export interface Beginning {
  /** What the link carries behind its `#`. */
  readonly invitation: string
  /** Which of this browser's peers this tab is. */
  readonly place: number
  /** Of one processor that learning may take: above 0, at most 1. */
  readonly share: number
}

/**
 * A line to another tab. Only a page can make one, so the peer asks it: first without words for an offer, or with those of the other side for an answer,
 * which come back; then with the answer to its offer. The line comes as a port, or the reason why there is none.
 */
export interface LineWords {
  readonly line: number
  readonly words: string | null
}

export type LineMade = { readonly line: number } & ({ readonly port: MessagePort } | { readonly failed: string })

export type ToPeer =
  | LineWords
  | LineMade
  | { readonly begin: Beginning }
  | { readonly ask: number; readonly path: string }
  | { readonly command: number; readonly name: string; readonly peer: string }
  | { readonly share: number }
  /** The tab may be gone at any moment: what it learned is to be kept now. */
  | { readonly keep: true }
  /** Whether the page follows this stream: how the peer does, or its policy playing. */
  | { readonly follow: 'peer' | 'policy'; readonly on: boolean }

export type FromPeer =
  | LineWords
  /** Takes part from now on. */
  | { readonly joined: true }
  /** Cannot take part, or does not any more. */
  | { readonly ended: string }
  | { readonly answer: number; readonly value?: unknown; readonly error?: string }
  /** One message of the streams that a dashboard follows. */
  | { readonly stream: 'peer' | 'policy'; readonly name: string; readonly data: unknown }

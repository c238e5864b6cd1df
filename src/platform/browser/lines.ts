/**
 * WebRTC connections ("lines") to other tabs, as the peer's worker sees them. Workers have no WebRTC, so the page creates the connections
 * (page-lines.ts).
 */
import type { Lines } from '../../network/links/meetings.ts'
import type { FromPeer, LinkResult, LinkSignal } from './messages.ts'

interface PendingLink {
  /** Resolves with this tab's session description (SDP). */
  readonly words: PromiseWithResolvers<string>
  readonly line: PromiseWithResolvers<LineSocket>
}

export interface TabLinks extends Lines {
  /** Handles a signalling message or a connection result from the page. */
  heard(message: LinkSignal | LinkResult): void
}

export function createTabLinks(postToPage: (message: FromPeer) => void): TabLinks {
  const all = new Map<number, PendingLink>()
  let last = 0
  const make = async (theirs: string | null) => {
    const line = ++last
    const pending = { words: Promise.withResolvers<string>(), line: Promise.withResolvers<LineSocket>() }
    // Avoids an unhandled rejection. A caller that still awaits the session description gets the same failure from `words`.
    pending.line.promise.catch(() => {})
    all.set(line, pending)
    postToPage({ line, words: theirs })
    return { line, words: await pending.words.promise, made: pending.line.promise }
  }
  return {
    offer: async () => {
      const { line, words, made } = await make(null)
      const answered = (answer: string) => {
        postToPage({ line, words: answer })
        return made
      }
      return { words, answered }
    },
    answer: async (theirs) => {
      const { words, made } = await make(theirs)
      return { words, line: made }
    },
    heard: (message) => {
      const pending = all.get(message.line)
      if ('words' in message) return pending?.words.resolve(message.words ?? '')
      all.delete(message.line)
      if ('port' in message) return pending?.line.resolve(new LineSocket(message.port))
      const failure = new Error(message.failed)
      pending?.words.reject(failure)
      pending?.line.reject(failure)
    },
  }
}

/**
 * Gives a WebRTC connection the WebSocket interface that libp2p expects. The page posts received data, the number of bytes that it has
 * sent, or null when the connection has closed.
 */
class LineSocket extends EventTarget {
  readonly binaryType = 'arraybuffer'
  bufferedAmount = 0
  readonly #port: MessagePort

  constructor(port: MessagePort) {
    super()
    this.#port = port
    port.onmessage = ({ data }: MessageEvent<ArrayBuffer | number | null>) => {
      if (data === null) this.#end()
      else if (typeof data === 'number') this.bufferedAmount -= data
      else this.dispatchEvent(new MessageEvent('message', { data }))
    }
  }

  send(data: Uint8Array): void {
    this.bufferedAmount += data.byteLength
    // Copy first, because posting a view would send its whole underlying buffer.
    const { buffer } = data.slice()
    this.#port.postMessage(buffer, [buffer])
  }

  close(): void {
    this.#port.postMessage(null)
    this.#end()
  }

  #end(): void {
    this.#port.close()
    this.dispatchEvent(Object.assign(new Event('close'), { code: 1000, reason: '', wasClean: true }))
  }
}

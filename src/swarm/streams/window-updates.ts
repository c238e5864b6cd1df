/**
 * When a stream tells its other side that it has room again. yamux does so after every frame, so that each beacon costs a second packet. Here it waits
 * until more than SMALL_MESSAGE_BYTES were taken in, which is as exactly as senders look (gossip/lanes.ts).
 */
import { asError } from '../../util/errors.ts'
import { SMALL_MESSAGE_BYTES } from '../limits.ts'

/** What yamux's streams have and libp2p's interface does not name. */
export interface Windowed {
  readonly state: number
  /** Bytes that the other side may send in all, and of them those that are left. */
  readonly recvWindow: number
  readonly recvWindowCapacity: number
  sendWindowUpdate(): void
  abort(error: Error): void
}

/** yamux's state of a stream that both sides know. Before it, updates carry the flags that open the stream. */
const ESTABLISHED = 3

export function sparing<Stream extends Windowed>(stream: Stream): Stream {
  const send = stream.sendWindowUpdate.bind(stream)
  stream.sendWindowUpdate = () => {
    if (stream.state === ESTABLISHED && stream.recvWindow - stream.recvWindowCapacity <= SMALL_MESSAGE_BYTES) return
    try {
      send()
    } catch (error) {
      // yamux tells of a new stream a moment after it made it, where nobody catches that the connection has ended.
      stream.abort(asError(error))
    }
  }
  return stream
}

/**
 * When a stream tells its other side that it has room again. yamux does so after every frame, so that each beacon costs a second packet. Here it waits
 * until more than SMALL_MESSAGE_BYTES were taken in, which is as exactly as senders look (gossip/outboxes.ts).
 */
import { asError } from '../../util/errors.ts'
import { ESTABLISHED, type YamuxStream } from '../libp2p-internals.ts'
import { SMALL_MESSAGE_BYTES } from '../limits.ts'

export function sparing(stream: YamuxStream): YamuxStream {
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

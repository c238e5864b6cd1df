/**
 * Reduces a stream's yamux window updates. yamux sends one after every frame, so every heartbeat would cost a second packet. Here an update
 * is sent only after more than SMALL_MESSAGE_BYTES have been received, which is precise enough for senders, who use the updates to see
 * whether a large message has arrived (gossipsub/outboxes.ts).
 *
 * yamux multiplexes the streams of a connection. A window update tells the sender that it may send more.
 */
import { asError } from '../../util/errors.ts'
import { ESTABLISHED, type YamuxStream } from '../libp2p-internals.ts'
import { SMALL_MESSAGE_BYTES } from '../limits.ts'

export function sparing(stream: YamuxStream): YamuxStream {
  const send = stream.sendWindowUpdate.bind(stream)
  stream.sendWindowUpdate = () => {
    // The difference is the bytes received since the last update. Before ESTABLISHED, updates open the stream, so none is skipped.
    if (stream.state === ESTABLISHED && stream.recvWindow - stream.recvWindowCapacity <= SMALL_MESSAGE_BYTES) return
    try {
      send()
    } catch (error) {
      // yamux announces a new stream shortly after creating it, in a callback where nothing would catch the error of a closed connection.
      stream.abort(asError(error))
    }
  }
  return stream
}

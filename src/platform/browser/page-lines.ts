/**
 * The page's side of WebRTC connections ("lines") to other tabs; workers have no WebRTC. No STUN or TURN server is used, so two tabs can
 * connect only on one machine or within one network.
 */
import type { LinkResult, LinkSignal } from './messages.ts'

/**
 * The longest wait for ICE candidates, in milliseconds. Local addresses are known at once, but a hidden page gets little CPU time on a busy
 * machine.
 */
const GATHER_MS = 10_000

/** The time that a connection has to open, in milliseconds from the start of signalling. */
const OPEN_MS = 60_000

/** While more than this many bytes are queued in the data channel, the page does not report sent bytes to the peer (backpressure). */
const LOW_BYTES = 65_536

type PostToWorker = (message: LinkSignal | LinkResult, given?: Transferable[]) => void

/** Returns the handler for the worker's signalling messages (see `LinkSignal`). */
export function pageLines(post: PostToWorker): (message: LinkSignal) => void {
  const offers = new Map<number, RTCPeerConnection>()
  return ({ line, words }) => {
    const offer = offers.get(line)
    offers.delete(line)
    const work = async () => {
      if (offer !== undefined) return offer.setRemoteDescription({ type: 'answer', sdp: words ?? '' })
      const connection = new RTCPeerConnection({ iceServers: [] })
      const channel = connection.createDataChannel('', { negotiated: true, id: 0 })
      channel.binaryType = 'arraybuffer'
      const giveUp = () => {
        offers.delete(line)
        connection.close()
        post({ line, failed: 'the other tab did not come' })
      }
      const late = setTimeout(giveUp, OPEN_MS)
      channel.onopen = () => {
        clearTimeout(late)
        const port = joined(connection, channel)
        post({ line, port }, [port])
      }
      if (words === null) offers.set(line, connection)
      else await connection.setRemoteDescription({ type: 'offer', sdp: words })
      await connection.setLocalDescription()
      await gathered(connection)
      post({ line, words: connection.localDescription?.sdp ?? '' })
    }
    work().catch((error: unknown) => post({ line, failed: String(error) }))
  }
}

function gathered(connection: RTCPeerConnection): Promise<void> {
  return new Promise((resolve) => {
    const look = () => {
      if (connection.iceGatheringState === 'complete') resolve()
    }
    connection.addEventListener('icegatheringstatechange', look)
    setTimeout(resolve, GATHER_MS)
    look()
  })
}

/** Connects the data channel to a new MessageChannel, and returns the port for the worker. */
function joined(connection: RTCPeerConnection, channel: RTCDataChannel): MessagePort {
  const { port1: own, port2: theirs } = new MessageChannel()
  let waiting = 0
  const reportSentBytes = () => {
    own.postMessage(waiting)
    waiting = 0
  }
  channel.bufferedAmountLowThreshold = LOW_BYTES
  channel.onbufferedamountlow = reportSentBytes
  channel.onmessage = ({ data }: MessageEvent<ArrayBuffer>) => own.postMessage(data, [data])
  const end = () => {
    own.postMessage(null)
    connection.close()
  }
  channel.onclose = end
  own.onmessage = ({ data }: MessageEvent<ArrayBuffer | null>) => {
    if (data === null) return end()
    if (channel.readyState !== 'open') return
    channel.send(data)
    waiting += data.byteLength
    if (channel.bufferedAmount <= LOW_BYTES) reportSentBytes()
  }
  return theirs
}

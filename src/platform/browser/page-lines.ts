/**
 * The page's side of lines to other tabs: WebRTC, which workers do not have. No server of anybody's is asked where this tab can be reached, so two tabs
 * find each other on one machine and within one network.
 */
import type { LineMade, LineWords } from './messages.ts'

/** Milliseconds in which addresses are gathered: those of the machine's network cards come at once, but hidden pages get little time on a busy one. */
const GATHER_MS = 10_000

/** Milliseconds for a line to stand, from its first word on. */
const OPEN_MS = 60_000

/** Bytes that wait in the line before the peer hears that more have left. */
const LOW_BYTES = 65_536

type RoundTransport = (message: LineWords | LineMade, given?: Transferable[]) => void

/** Takes what the peer asks for; see LineWords. */
export function pageLines(post: RoundTransport): (message: LineWords) => void {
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

/** The other end of a port that is the line. */
function joined(connection: RTCPeerConnection, channel: RTCDataChannel): MessagePort {
  const { port1: own, port2: theirs } = new MessageChannel()
  let waiting = 0
  const tellLeft = () => {
    own.postMessage(waiting)
    waiting = 0
  }
  channel.bufferedAmountLowThreshold = LOW_BYTES
  channel.onbufferedamountlow = tellLeft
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
    if (channel.bufferedAmount <= LOW_BYTES) tellLeft()
  }
  return theirs
}

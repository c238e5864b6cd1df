/**
 * The shared worker that holds the streams of all open pages. A browser opens only six connections to one address, so the sixth page would
 * not load if each had its own. A page sends `{ url, on }`, and gets `{ url, name, data }`, where the name `lost` tells of the connection.
 */

const NAMES = ['points', 'events', 'status', 'frame', 'failed']

/** @type {Map<string, { source: EventSource, ports: Set<MessagePort> }>} */
const streams = new Map()

/** @param {string} url */
function open(url) {
  const stream = { source: new EventSource(url), ports: new Set() }
  const tell = (/** @type {string} */ name, /** @type {unknown} */ data) => {
    for (const port of stream.ports) port.postMessage({ url, name, data })
  }
  for (const name of NAMES) stream.source.addEventListener(name, ({ data }) => tell(name, JSON.parse(data)))
  stream.source.onopen = () => tell('lost', false)
  stream.source.onerror = () => tell('lost', true)
  streams.set(url, stream)
  return stream
}

addEventListener('connect', (connected) => {
  const [port] = /** @type {MessageEvent} */ (connected).ports
  if (port === undefined) return
  port.onmessage = ({ data: { url, on } }) => {
    const known = streams.get(url)
    // A browser does not try again after a refusal, so a page that comes later needs a new stream.
    const stream = known === undefined || known.source.readyState === EventSource.CLOSED ? open(url) : known
    if (on) stream.ports.add(port)
    else stream.ports.delete(port)
    if (stream.ports.size > 0) return
    stream.source.close()
    streams.delete(url)
  }
})

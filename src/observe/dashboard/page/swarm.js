/**
 * The swarm as a picture: peers on a ring in the colours of their curves, hollow unless alive, a line between peers that exchange, and a spark for each mix from its author to the
 * peer that mixed it. It draws only while something moves or has changed.
 */
import { byId, colour } from '../../charts/elements.js'
import { inOrder, peerLabel, peerLook } from './names.js'

/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */
/** @typedef {{ x: number, y: number, state: string, id: string }} Node */

const SPARK_MS = 700
/** A longer name is narrowed to the room that a peer at the edge has. */
const MOST_NAME_PIXELS = 150
/** Names are written beside the peers while there is room for them. */
const MOST_NAMES = 18
const MOST_SPARKS = 200

const canvas = /** @type {HTMLCanvasElement} */ (byId('swarm'))

export class Swarm {
  /** @type {LinkedStatus | null} */
  #standing = null
  /** @type {Map<string, Node>} */
  #nodes = new Map()
  /** @type {{ from: string, to: string, atMs: number }[]} */
  #sparks = []
  #frame = 0

  constructor() {
    new ResizeObserver(() => this.#arrange()).observe(canvas)
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.#wake())
  }

  /** @param {LinkedStatus} standing */
  show(standing) {
    this.#standing = standing
    this.#arrange()
  }

  /** @param {string} author @param {string} [to] */
  mixed(author, to = this.#standing?.peer ?? '') {
    if (document.hidden) return
    this.#sparks.push({ from: author, to, atMs: performance.now() })
    if (this.#sparks.length > MOST_SPARKS) this.#sparks.shift()
    this.#wake()
  }

  #arrange() {
    const standing = this.#standing
    if (standing === null) return
    const { clientWidth: width, clientHeight: height } = canvas
    const scale = devicePixelRatio
    if (canvas.width !== Math.round(width * scale) || canvas.height !== Math.round(height * scale)) {
      canvas.width = Math.round(width * scale)
      canvas.height = Math.round(height * scale)
    }
    const members = standing.peers.filter(({ joinFailure }) => joinFailure === undefined)
    const states = new Map([[standing.peer, 'alive'], ...members.map(({ id, state }) => /** @type {const} */ ([id, state]))])
    const [rx, ry] = [Math.max(40, Math.min(height, (width - MOST_NAME_PIXELS) / 2)), Math.max(40, height / 2 - 30)]
    this.#nodes = new Map(
      inOrder(states.keys()).map((id, i) => {
        // This peer is on the left.
        const angle = (i / states.size) * 2 * Math.PI + Math.PI
        return [id, { x: width / 2 + rx * Math.cos(angle), y: height / 2 + ry * Math.sin(angle), state: states.get(id) ?? 'left', id }]
      }),
    )
    this.#wake()
  }

  #wake() {
    if (this.#frame === 0) this.#frame = requestAnimationFrame(() => this.#draw())
  }

  #draw() {
    this.#frame = 0
    const pen = canvas.getContext('2d')
    if (pen === null || this.#standing === null) return
    const nowMs = performance.now()
    const palette = { spark: colour('--accent'), line: colour('--line'), text: colour('--text'), card: colour('--card') }
    pen.setTransform(devicePixelRatio, 0, 0, devicePixelRatio, 0, 0)
    pen.clearRect(0, 0, canvas.clientWidth, canvas.clientHeight)
    pen.strokeStyle = palette.line
    pen.lineWidth = 1.5
    pen.beginPath()
    for (const { a, b } of this.#standing.exchanges) {
      const [from, to] = [this.#nodes.get(a), this.#nodes.get(b)]
      if (from === undefined || to === undefined) continue
      pen.moveTo(from.x, from.y)
      pen.lineTo(to.x, to.y)
    }
    pen.stroke()
    this.#sparks = this.#sparks.filter(({ atMs }) => nowMs - atMs < SPARK_MS)
    pen.fillStyle = palette.spark
    for (const { from, to, atMs } of this.#sparks) {
      const [start, end] = [this.#nodes.get(from), this.#nodes.get(to)]
      if (start === undefined || end === undefined) continue
      const along = (nowMs - atMs) / SPARK_MS
      pen.globalAlpha = 1 - 0.5 * along
      pen.beginPath()
      pen.arc(start.x + (end.x - start.x) * along, start.y + (end.y - start.y) * along, 3.5, 0, 7)
      pen.fill()
    }
    pen.globalAlpha = 1
    const names = this.#nodes.size <= MOST_NAMES
    const radius = this.#nodes.size <= MOST_NAMES ? 9 : 5.5
    pen.font = '12px system-ui'
    pen.textAlign = 'center'
    pen.lineWidth = 2.5
    for (const { x, y, state, id } of this.#nodes.values()) {
      pen.beginPath()
      pen.arc(x, y, radius, 0, 7)
      pen.strokeStyle = colour(peerLook(id).stroke)
      pen.fillStyle = state === 'alive' ? pen.strokeStyle : palette.card
      pen.fill()
      pen.stroke()
      if (!names) continue
      pen.fillStyle = palette.text
      // Away from the ring's inside, where the connections are.
      const below = y < canvas.clientHeight / 2 - 1 ? -16 : 25
      pen.fillText(`${peerLabel(id)}${state === 'alive' ? '' : ` (${state})`}`, x, y + below, MOST_NAME_PIXELS)
    }
    if (this.#sparks.length > 0) this.#wake()
  }
}

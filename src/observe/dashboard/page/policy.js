/**
 * The environment as the current policy plays it, with the probabilities of its actions and its value estimate. It plays only while it can be seen,
 * because the daemon computes each step for the page; but the first step at once, which shows whether the environment draws.
 */

import { byId, colour, element, write } from '../../charts/elements.js'
import { mean, short } from '../../charts/numbers.js'
import { follow } from './connection.js'

/** @typedef {import('../../../ports/play.ts').PlayFrame} PlayFrame */
/** @typedef {import('../../../envs/contract/picture.ts').Picture} Picture */

const card = byId('policy-card')
const canvas = /** @type {HTMLCanvasElement} */ (byId('policy'))
const note = byId('policy-note')
const bars = byId('policy-actions')
const parts = byId('policy-parts')
/** The label for screen readers changes this seldom, or they would never be silent. */
const LABEL_MS = 5_000

export class Policy {
  /** @type {(() => void) | null} */
  #close = null
  #seen = true
  /** @type {PlayFrame | null} */
  #frame = null
  /** Frames that came, and the number of the one that is shown: one may take longer to decode than the next. */
  #turns = 0
  #shown = 0
  #due = 0
  #labelledMs = 0
  /** @type {{ row: HTMLElement, bar: HTMLElement, value: HTMLElement }[]} */
  #rows = []

  /** @param {boolean} plays whether the daemon can show it */
  start(plays) {
    if (!plays) return
    card.hidden = false
    this.#say('Waiting for the first step…')
    document.addEventListener('visibilitychange', () => this.#watch())
    new IntersectionObserver((changes) => {
      this.#seen = changes.at(-1)?.isIntersecting ?? true
      this.#watch()
    }).observe(card)
    new ResizeObserver(() => this.#wake()).observe(canvas)
    this.#watch()
  }

  /** Call when the peer has ended. */
  end() {
    card.hidden = true
    this.#watch()
  }

  #watch() {
    const wanted = (this.#seen || this.#frame === null) && !document.hidden && !card.hidden
    if (wanted && this.#close === null) {
      this.#close = follow('/api/policy', {
        frame: (frame) => this.#take(frame),
        failed: ({ message }) => this.#say(message),
      })
    } else if (!wanted) {
      this.#close?.()
      this.#close = null
    }
  }

  /** @param {string} text */
  #say(text) {
    note.textContent = text
    note.hidden = false
  }

  /** @param {PlayFrame} frame */
  async #take(frame) {
    // Pixels are drawn at once when their turn comes.
    const shapes = /** @type {Picture | null} */ (frame.picture)?.shapes ?? []
    const turn = ++this.#turns
    for (const shape of shapes) if (shape.kind === 'pixels') bitmaps.set(shape, await decoded(shape))
    if (turn < this.#shown) return
    this.#shown = turn
    this.#frame = frame
    note.hidden = true
    canvas.hidden = frame.picture === null
    this.#watch()
    this.#wake()
  }

  #wake() {
    if (this.#due === 0) this.#due = requestAnimationFrame(() => this.#draw())
  }

  #draw() {
    this.#due = 0
    const frame = this.#frame
    if (frame === null) return
    if (frame.picture !== null) paint(/** @type {Picture} */ (frame.picture))
    const value = frame.value === null ? '' : `, value estimate ${short(frame.value)}`
    const { game } = frame
    const seat = game === undefined ? '' : `Player ${game.seat} against ${game.opponent}. `
    const line = `${seat}Return ${mean(frame.episodeReturn)} at step ${frame.step}${game?.opponentMoves ? ', the opponent moves' : value}`
    byId('policy-line').textContent = line
    if (performance.now() - this.#labelledMs > LABEL_MS) {
      this.#labelledMs = performance.now()
      canvas.setAttribute('aria-label', `The current policy plays: ${line}`)
    }
    this.#showThoughts(frame)
    this.#showParts(frame)
  }

  /** @param {PlayFrame} frame */
  #showParts({ looksAt = [] }) {
    const text = looksAt.map(({ part, lost }) => `${part} (${short(lost)})`).join(', ')
    const line = text === '' ? '' : `Return lost when a part of the observation is shuffled: ${text}`
    write(parts, line)
  }

  /** @param {PlayFrame} frame */
  #showThoughts(frame) {
    const { probabilities, gaussian, actionValues, action } = frame
    const taken = typeof action === 'number' ? [action] : action
    const choices = frame.choices ?? (gaussian === null ? [(probabilities ?? actionValues ?? []).length] : [])
    const what = probabilities !== null ? 'Probability' : actionValues !== null ? 'Q value' : 'Mean and standard deviation'
    write(byId('policy-about'), `${what} of each action, ${frame.game?.opponentMoves ? "in the opponent's place" : 'at this step'}:`)
    // Several choices at once are told apart by their number.
    const called = (/** @type {number} */ i) => frame.actionNames?.[i] ?? `action ${i}`
    const names = choices.flatMap((n, k) => Array.from({ length: n }, (_, i) => (choices.length > 1 ? `choice ${k}: ${i}` : called(i))))
    const chosen = new Set(choices.map((_, k) => choices.slice(0, k).reduce((sum, n) => sum + n, taken[k] ?? 0)))
    this.#fit(names, gaussian?.mean.length ?? 0)
    for (const [i, share] of (probabilities ?? []).entries()) this.#set(i, 0, share, share.toFixed(3), chosen.has(i))
    const known = (actionValues ?? []).filter((q) => q !== null)
    const low = Math.min(...known)
    const span = Math.max(...known) - low || 1
    for (const [i, q] of (actionValues ?? []).entries()) {
      if (q === null) this.#set(i, 0, 0, 'not allowed', false)
      else this.#set(i, 0, 0.05 + 0.95 * ((q - low) / span), short(q), chosen.has(i))
    }
    for (const [i, centre] of (gaussian?.mean ?? []).entries()) {
      // The scale holds three deviations and what was drawn.
      const deviation = gaussian?.deviation[i] ?? 0
      const reach = Math.max(1, Math.abs(centre) + 3 * deviation, Math.abs(taken[choices.length + i] ?? 0))
      const from = (centre - deviation + reach) / (2 * reach)
      this.#set(names.length + i, from, deviation / reach, `${short(centre)}, std ${short(deviation)}`, false)
    }
  }

  /** A row for each of `names`, then one for each of so many numbers. @param {string[]} names @param {number} numbers */
  #fit(names, numbers) {
    const count = names.length + numbers
    if (this.#rows.length === count) return
    this.#rows = Array.from({ length: count }, (_, i) => {
      const row = element('div', 'action')
      const name = element('span', '', names[i] ?? `${names.length === 0 ? 'action' : 'value'} ${i - names.length}`)
      const track = element('span', 'bar')
      const bar = track.appendChild(element('i', i >= names.length ? 'range' : ''))
      const value = element('span')
      row.append(name, track, value)
      return { row, bar, value }
    })
    bars.replaceChildren(...this.#rows.map(({ row }) => row))
  }

  /** @param {number} i @param {number} from @param {number} share @param {string} text @param {boolean} chosen */
  #set(i, from, share, text, chosen) {
    const row = this.#rows[i]
    if (row === undefined) return
    row.bar.style.setProperty('--from', `${(100 * from).toFixed(1)}%`)
    row.bar.style.setProperty('--share', `${(100 * Math.min(1, share)).toFixed(1)}%`)
    row.value.textContent = text
    row.row.classList.toggle('chosen', chosen)
  }
}

/** @typedef {import('../../../envs/contract/picture.ts').PixelShape} PixelShape */

/** Pictures that were drawn elsewhere, ready for the canvas. @type {WeakMap<PixelShape, ImageBitmap>} */
const bitmaps = new WeakMap()

/** @param {PixelShape} shape */
function decoded({ rgb }) {
  const bytes = Uint8Array.from(atob(/** @type {string} */ (rgb)), (letter) => letter.charCodeAt(0))
  return createImageBitmap(new Blob([bytes], { type: 'image/png' }))
}

/** The whole picture, undistorted, in the middle of the canvas. @param {Picture} picture */
function paint(picture) {
  const scale = devicePixelRatio
  const { clientWidth: width, clientHeight: height } = canvas
  if (canvas.width !== Math.round(width * scale) || canvas.height !== Math.round(height * scale)) {
    canvas.width = Math.round(width * scale)
    canvas.height = Math.round(height * scale)
  }
  const pen = canvas.getContext('2d')
  if (pen === null) return
  const unit = Math.min(width / (picture.right - picture.left), height / (picture.top - picture.bottom))
  const hex = (/** @type {number} */ value) => `#${value.toString(16).padStart(6, '0')}`
  pen.setTransform(scale, 0, 0, scale, 0, 0)
  pen.fillStyle = colour('--card')
  pen.fillRect(0, 0, width, height)
  const [w, h] = [(picture.right - picture.left) * unit, (picture.top - picture.bottom) * unit]
  const [left, top] = [(width - w) / 2, (height - h) / 2]
  pen.save()
  pen.beginPath()
  pen.rect(left, top, w, h)
  pen.clip()
  pen.fillStyle = hex(picture.background)
  pen.fillRect(left, top, w, h)
  const x = (/** @type {number} */ value) => left + (value - picture.left) * unit
  const y = (/** @type {number} */ value) => top + (picture.top - value) * unit
  for (const shape of picture.shapes) {
    if (shape.kind === 'pixels') {
      const bitmap = bitmaps.get(shape)
      const [w, h] = [(shape.right - shape.left) * unit, (shape.top - shape.bottom) * unit]
      if (bitmap !== undefined) pen.drawImage(bitmap, x(shape.left), y(shape.top), w, h)
      continue
    }
    pen.beginPath()
    if (shape.kind === 'circle') pen.arc(x(shape.x), y(shape.y), shape.radius * unit, 0, 7)
    else for (const [px, py] of shape.points) pen.lineTo(x(px), y(py))
    if (shape.kind === 'line') {
      pen.strokeStyle = hex(shape.colour)
      pen.lineWidth = Math.max(1, shape.width * unit)
      pen.lineJoin = 'round'
      pen.stroke()
    } else {
      pen.fillStyle = hex(shape.colour)
      pen.fill()
    }
  }
  pen.restore()
}

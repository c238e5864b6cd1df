/** The table of all peers, present or gone, and what they gain over one. Rows stay where they are, so that a button keeps the focus. */
import { byId, element, write } from '../../charts/elements.js'
import { ago, compact, mean, percent } from '../../charts/numbers.js'
import { lineMark } from '../../charts/plot.js'
import { inOrder, peerLabel, peerLook } from './names.js'

/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */
/** @typedef {LinkedStatus['peers'][number]} Heard */
/** @typedef {{ name: string, state: string, steps: number, speed: number | null, returnMean: number | null, heard?: Heard }} Row */

/** The captions of the figures. On a narrow screen, each stands above its figure. */
const FIGURES = ['Steps/s', 'Steps', 'Share', 'Return', 'Traffic', 'Contributed']
/** Traffic is a mean over at least this many seconds, because messages come in rounds. */
const TRAFFIC_SECONDS = 3

export class PeerTable {
  /** @type {Map<string, { row: HTMLElement, texts: HTMLElement[], dot: HTMLElement, ban: HTMLElement }>} */
  #rows = new Map()
  /** @type {Map<string, { seconds: number, bytes: number, text: string }>} */
  #traffic = new Map()
  #ban

  /** @param {(id: string) => void} ban */
  constructor(ban) {
    this.#ban = ban
  }

  /** @param {LinkedStatus} status @param {boolean} bans whether the daemon takes that command */
  show(status, bans) {
    const rows = rowsOf(status)
    const total = (status.wholeRun ?? status).steps || 1
    byId('peers-card').hidden = [...rows.keys()].every((id) => id === status.peer)
    showGain(status, (rows.get(status.peer)?.steps ?? 0) / total)
    for (const id of inOrder(rows.keys())) {
      const { name, state, steps, speed, returnMean, heard } = /** @type {Row} */ (rows.get(id))
      const { texts, dot, ban } = this.#rows.get(id) ?? this.#add(id)
      const traffic = this.#trafficOf(id, id === status.peer && !status.stopped ? status.counters.bytesOut : heard?.mixedBytes)
      const figures = [
        compact(speed),
        compact(steps),
        percent(steps / total),
        mean(returnMean),
        traffic,
        ago(heard?.mixedSecondsAgo ?? null),
      ]
      const cells = [name, state, ...figures, heard ? remarksOn(heard) : '']
      for (const [i, text] of texts.entries()) write(text, cells[i] ?? '')
      dot.className = `dot ${state}`
      ban.hidden = !bans || heard === undefined || state === 'banned'
      ban.setAttribute('aria-label', `Ban ${name}`)
    }
    for (const [id, { row }] of this.#rows) {
      if (rows.has(id)) continue
      row.remove()
      this.#rows.delete(id)
      this.#traffic.delete(id)
    }
  }

  /** @param {string} id @param {number | undefined} bytes */
  #trafficOf(id, bytes) {
    if (bytes === undefined) return '-'
    const seconds = performance.now() / 1_000
    let last = this.#traffic.get(id) ?? { seconds, bytes, text: '-' }
    if (seconds - last.seconds >= TRAFFIC_SECONDS)
      last = { seconds, bytes, text: `${compact(Math.max(0, bytes - last.bytes) / (seconds - last.seconds)).replace(/[kMG]?$/, ' $&')}B/s` }
    this.#traffic.set(id, last)
    return last.text
  }

  /** @param {string} id */
  #add(id) {
    const row = document.createElement('tr')
    const name = element('span', 'name')
    const state = element('span')
    const dot = element('span', 'dot')
    name.title = id
    row.insertCell().append(lineMark(peerLook(id)), name)
    row.insertCell().append(dot, state)
    const figures = FIGURES.map((caption) => {
      const cell = row.appendChild(element('td', 'number'))
      cell.dataset.caption = caption
      return cell
    })
    const remarks = row.appendChild(element('td', 'remarks'))
    const ban = element('button', 'small danger', 'Ban')
    ban.addEventListener('click', () => this.#ban(id))
    row.insertCell().append(ban)
    byId('peers').append(row)
    const made = { row, texts: [name, state, ...figures, remarks], dot, ban }
    this.#rows.set(id, made)
    return made
  }
}

/** The peers of the run's description, and those that this peer hears but that have not trained. @param {LinkedStatus} status */
function rowsOf({ peer, peers, wholeRun, stopped, observing, paused, steps, stepsPerSecond, returnMean }) {
  /** @type {Map<string, Row>} */
  const rows = new Map()
  for (const { id, name, state, stepsPerSecond: speed, ...figures } of wholeRun?.peers ?? [])
    rows.set(id ?? name ?? '', {
      ...figures,
      name: id === null ? (name ?? '') : peerLabel(id),
      state: state === 'unknown' ? 'not heard' : state,
      speed,
    })
  if (stopped) return rows
  const ownState = observing ? 'observing' : paused ? 'paused' : 'running'
  rows.set(peer, { name: peerLabel(peer), steps, speed: stepsPerSecond, returnMean, ...rows.get(peer), state: ownState })
  for (const heard of peers) {
    const known = rows.get(heard.id) ?? { name: peerLabel(heard.id), state: '', steps: 0, speed: null, returnMean: null }
    rows.set(heard.id, { ...known, heard, state: known.state === 'failed' || known.state === 'frozen' ? known.state : stateOf(heard) })
  }
  return rows
}

/** @param {Heard} heard */
function stateOf({ state, muted, observing, paused, joinFailure }) {
  if (state === 'left' && joinFailure) return 'not joined'
  if (state !== 'alive') return state
  return muted ? 'muted' : observing ? 'observing' : paused ? 'paused' : 'running'
}

/** @param {Heard} heard */
function remarksOn({ trusted, trust, causes, joinFailure }) {
  if (joinFailure) return joinFailure.reason
  const refusals = Object.entries(causes).map(([code, times]) => `${code} ${times}`)
  return [...(trusted === false ? ['untrusted'] : []), ...(trust >= 0.995 ? [] : [`trust ${trust.toFixed(2)}`]), ...refusals].join(', ')
}

/** @param {LinkedStatus} status @param {number} ownShare */
function showGain({ gain, stopped }, ownShare) {
  const others = ownShare === 0 ? 'This machine has not trained.' : `The other peers made ${percent(1 - ownShare)} of the run's steps.`
  const text = gain && !stopped ? `${gain.peers} peers make ${gain.factor.toFixed(1)} times the steps of the fastest one alone` : ''
  write(byId('peers-gain'), text)
  write(byId('peers-about'), others)
  byId('headline').hidden = text === ''
}

/** @param {LinkedStatus} status */
export function showFailed({ launched = [] }) {
  const lines = launched.filter(({ state }) => state === 'failed').map(({ name, cause = 'failed' }) => `${name}: ${cause}`)
  const list = byId('failed-peers')
  byId('failed').hidden = lines.length === 0
  if (list.textContent !== lines.join('')) list.replaceChildren(...lines.map((line) => element('li', '', line)))
}

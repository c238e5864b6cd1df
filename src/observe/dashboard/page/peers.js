/** The table of the other peers. Rows stay where they are, so that a button keeps the keyboard's focus. */
import { ago, byId, compact, count, element, mean, write } from './format.js'
import { peerLabel, peerLook } from './names.js'
import { lineMark } from './plot.js'

/** @typedef {import('../recorder.ts').LinkedStatus['peers'][number]} Peer */

export class PeerTable {
  /** @type {Map<string, { row: HTMLElement, texts: HTMLElement[], dot: HTMLElement, ban: HTMLElement }>} */
  #rows = new Map()
  #ban

  /** @param {(id: string) => void} ban */
  constructor(ban) {
    this.#ban = ban
  }

  /** @param {readonly Peer[]} peers @param {boolean} bans whether the daemon takes that command */
  show(peers, bans) {
    for (const peer of peers) {
      const { texts, dot, ban } = this.#rows.get(peer.id) ?? this.#add(peer.id)
      const cells = cellsOf(peer)
      for (const [i, text] of texts.entries()) write(text, cells[i] ?? '')
      dot.className = `dot ${peer.state}`
      ban.hidden = !bans || peer.state === 'banned'
      ban.setAttribute('aria-label', `Ban ${peerLabel(peer.id)}`)
    }
    const ids = new Set(peers.map((peer) => peer.id))
    for (const [id, { row }] of this.#rows) {
      if (ids.has(id)) continue
      row.remove()
      this.#rows.delete(id)
    }
  }

  /** @param {string} id */
  #add(id) {
    const row = document.createElement('tr')
    const [name, state, dot] = [element('span', 'name'), element('span'), element('span', 'dot')]
    name.title = id
    row.insertCell().append(lineMark(peerLook(id)), name)
    row.insertCell().append(dot, state)
    const cells = ['number', 'number', 'number', 'number', '', ''].map((kind) => row.appendChild(element('td', kind)))
    const ban = element('button', 'small danger', 'Ban')
    ban.addEventListener('click', () => this.#ban(id))
    row.insertCell().append(ban)
    byId('peers').append(row)
    const made = { row, texts: [name, state, ...cells], dot, ban }
    this.#rows.set(id, made)
    return made
  }
}

/** @param {import('../recorder.ts').LinkedStatus} standing */
export function showFailed({ launched = [] }) {
  const lines = launched.filter(({ state }) => state === 'failed').map(({ name, cause = 'failed' }) => `${name}: ${cause}`)
  const list = byId('failed-peers')
  byId('failed').hidden = lines.length === 0
  if (list.textContent !== lines.join('')) list.replaceChildren(...lines.map((line) => element('li', '', line)))
}

/** @param {Peer} peer */
function cellsOf(peer) {
  const trusted = peer.trusted === undefined ? [] : [peer.trusted ? 'trusted' : 'untrusted']
  const score = peer.trust >= 0.995 ? [] : [`trust ${peer.trust.toFixed(2)}${peer.muted ? ', muted' : ''}`]
  const causes = Object.entries(peer.causes).map(([code, times]) => `${code} ${times}`)
  return [
    peerLabel(peer.id),
    peer.observing && peer.state === 'alive' ? 'observing' : peer.state,
    mean(peer.returnMean),
    compact(peer.steps),
    compact(peer.version),
    count(peer.mixes),
    ago(peer.mixedSecondsAgo),
    [...trusted, ...score, ...causes].join(', ') || '–',
  ]
}

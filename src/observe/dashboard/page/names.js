/**
 * How the page tells peers apart: by name, and by a colour and a kind of line that each keeps in this tab, also after a reload. Names come from other
 * machines, and are only ever used as text.
 */
import { LINE_STYLES, lineStyle } from '../../charts/lines.js'
import { shortId } from '../../charts/numbers.js'

/** @typedef {import('../recorder.ts').LinkedStatus} LinkedStatus */

/** The first look is this peer's alone. */
const OTHERS_LOOKS = Array.from({ length: LINE_STYLES - 1 }, (_, i) => i + 1)

let self = ''
/** Also of peers that the daemon has forgotten since. @type {Map<string, string | undefined>} */
const names = new Map()
/** @type {Map<string, number>} */
let looks = new Map()
/** Those that have not left. @type {Set<string>} */
let present = new Set()

/** @param {LinkedStatus} standing */
export function learnPeers({ peer, peerName, peers, run, wholeRun }) {
  const stored = `grapevine-looks ${run} ${peer}`
  if (self === '') looks = new Map([[peer, 0], ...JSON.parse(sessionStorage.getItem(stored) ?? '[]')])
  self = peer
  names.set(peer, peerName)
  present = new Set(peers.filter(({ state }) => state !== 'left' && state !== 'banned').map(({ id }) => id))
  const known = looks.size
  // The daemon's order changes as peers come and go; in this one, other tabs mostly choose the same.
  for (const { id, name } of peers.toSorted((a, b) => (a.id < b.id ? -1 : 1))) {
    names.set(id, name)
    peerLook(id)
  }
  for (const { id, name, trusted } of wholeRun?.peers ?? []) {
    // A guest chooses its own name, so the mark keeps it from passing for a trusted peer.
    if (id !== null && id !== peer) names.set(id, trusted ? (names.get(id) ?? name ?? undefined) : `${name ?? shortId(id)} (guest)`)
  }
  if (looks.size > known) sessionStorage.setItem(stored, JSON.stringify([...looks]))
}

/** A peer by its name, or by the end of its id where it has none. @param {string} id */
export function peerLabel(id) {
  const name = names.get(id)
  if (id === self) return name === undefined ? 'this peer' : `${name} (this peer)`
  return name ?? shortId(id)
}

/** @param {string} id */
export function peerLook(id) {
  const look = looks.get(id) ?? leastUsedLook()
  looks.set(id, look)
  return lineStyle(look)
}

/** This peer first, then the others as they appeared. @param {Iterable<string>} ids */
export function inOrder(ids) {
  const wanted = new Set(ids)
  return [...new Set([...looks.keys(), ...wanted])].filter((id) => wanted.has(id))
}

/** The curve of a peer that left stays in the chart, so its look is taken again only when no other is free. */
function leastUsedLook() {
  const uses = OTHERS_LOOKS.map((look) => {
    const holders = [...looks].filter(([, held]) => held === look)
    return holders.length + looks.size * holders.filter(([id]) => present.has(id)).length
  })
  return OTHERS_LOOKS[uses.indexOf(Math.min(...uses))] ?? 1
}

/** The log of events, latest first, with a filter. Written at most twice a second, and only what is shown. */
import { byId, element } from '../../charts/elements.js'
import { clock, count, mean, percent, short } from '../../charts/numbers.js'
import { peerLabel } from './names.js'

/** @typedef {import('../history.ts').TimedEvent} TimedEvent */
/** @typedef {import('../../events.ts').PeerEvent} PeerEvent */

const MOST_KEPT = 2_000
const MOST_SHOWN = 200
const PERIOD_MS = 500

const list = byId('events')
const kind = /** @type {HTMLSelectElement} */ (byId('events-kind'))
const text = /** @type {HTMLInputElement} */ (byId('events-text'))

export class Events {
  /** @type {TimedEvent[]} */
  #events = []
  #due = 0

  constructor() {
    kind.addEventListener('change', () => this.#show())
    text.addEventListener('input', () => this.#later())
  }

  /** @param {TimedEvent[]} events */
  start(events) {
    this.#events = events
    this.#show()
  }

  /** @param {TimedEvent[]} events */
  add(events) {
    this.#events.push(...events)
    if (this.#events.length > MOST_KEPT) this.#events = this.#events.slice(-MOST_KEPT / 2)
    // Not while the list is scrolled down: it would move under the reader.
    if (list.scrollTop < 4 && events.some((event) => this.#wanted(event))) this.#later()
  }

  #later() {
    if (this.#due === 0) this.#due = window.setTimeout(() => this.#show(), PERIOD_MS)
  }

  /** @param {TimedEvent} timed */
  #wanted({ event, seconds }) {
    const name = event.event
    const fits =
      kind.value === '' ? name !== 'mix' : kind.value === 'warning' ? name === 'warning' || name === 'error' : name === kind.value
    return (
      fits && (text.value === '' || `${clock(seconds)} ${name} ${describe(event)}`.toLowerCase().includes(text.value.trim().toLowerCase()))
    )
  }

  #show() {
    this.#due = 0
    const shown = []
    for (let i = this.#events.length - 1; i >= 0 && shown.length < MOST_SHOWN; i--) {
      const timed = this.#events[i]
      if (timed !== undefined && this.#wanted(timed)) shown.push(line(timed))
    }
    if (shown.length === 0) shown.push(element('li', '', 'Nothing of this kind yet.'))
    list.replaceChildren(...shown)
  }
}

/** @param {TimedEvent} timed */
function line({ event, seconds }) {
  const item = element('li', event.event)
  item.append(element('time', '', clock(seconds)), element('span', 'kind', event.event), element('span', '', describe(event)))
  return item
}

/** @param {PeerEvent} event @returns {string} */
function describe(event) {
  switch (event.event) {
    case 'listening':
      return event.addresses.join(' ')
    case 'joined':
      return `copied the weights of ${peerLabel(event.from)} at update ${count(event.version)}`
    case 'caught_up':
      return `took over the weights of ${peerLabel(event.from)}, which was ${count(event.version - event.before)} updates ahead`
    case 'served':
      return `gave the weights to ${peerLabel(event.peer)}`
    case 'peer':
      return `${peerLabel(event.id)} ${event.notJoined ? 'did not join' : event.state}`
    case 'mix':
      if (event.strategy === 'gradients') return `gradients with ${peerLabel(event.with)}: ${event.bytes} bytes in the last iteration`
      return `with ${peerLabel(event.with)} (${event.strategy}): weights ${percent(event.distance)} apart, staleness ${short(event.staleness)} updates, ${event.stalenessMs ?? '-'} ms, ${event.bytes} bytes`
    case 'refused':
      return `${peerLabel(event.peer)}: ${event.code}`
    case 'awake':
    case 'note':
    case 'cloned':
    case 'host':
    case 'warning':
    case 'error':
      return event.message
    case 'evaluation':
      return `mean return ${mean(event.deterministic)} with deterministic actions, over ${event.episodes} episodes, after ${count(event.steps)} steps`
    case 'score':
      return `candidate ${event.member}: mean return ${mean(event.mean)} after ${count(event.steps)} steps`
    case 'copy':
      return `candidate ${event.member} copied candidate ${event.fromMember} of ${peerLabel(event.fromPeer)} at ${count(event.fromSteps)} steps (${event.reason})`
    case 'checkpoint':
      return event.path
    case 'solved':
      return `mean return ${mean(event.returnMean)} after ${count(event.steps)} steps`
    case 'summary':
      return event.lines.join(' ')
    case 'stopped':
      return event.reason
    default:
      return JSON.stringify(event)
  }
}

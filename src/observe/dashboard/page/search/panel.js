/**
 * What the page shows of a search, loaded only in one: the members' scores and values, and who copied whom. The daemon makes charts and cards, the
 * same as for a report, and is asked again whenever a status holds news.
 */

import { byId, element, write } from '../../../charts/elements.js'
import { tableOf } from '../../../charts/plot.js'
import { HEADINGS } from '../../../charts/titles.js'
import { read } from '../connection.js'

/** @typedef {import('../../../search/view.ts').SearchView} SearchView */
/** @typedef {import('../../../../ports/search.ts').SearchStatus} SearchStatus */
/** @typedef {import('../curves.js').Chart} Chart */

export class SearchPanel {
  #curves
  #cards = place('search-cards')
  /** The markup that each card shows. @type {string[]} */
  #markups = []
  /** What was last asked about. */
  #news = ''
  #asking = false

  /** @param {import('../curves.js').Curves} curves */
  constructor(curves) {
    this.#curves = curves
    const style = Object.assign(document.createElement('link'), { rel: 'stylesheet', href: '/search/panel.css' })
    document.head.append(style)
    const values = element('section', 'charts')
    values.append(element('h2', '', HEADINGS.values), place('values', 'curves'))
    const scores = element('section', 'charts')
    scores.append(element('h2', 'unseen', 'Search'), place('scores'))
    byId('notice').after(scores, /** @type {Element} */ (document.querySelector('.axes')), this.#cards, values)
    write(byId('speed-title'), 'Speed')
    write(byId('training-title'), `${HEADINGS.training} of the candidate whose turn it is on this peer`)
    document.querySelector('#events-kind [value="mix"]')?.remove()
    write(/** @type {Element} */ (byId('events-kind').firstElementChild), 'all')
    write(
      /** @type {Element} */ (byId('invite-trust')),
      'This token is for untrusted peers. The command grapevine invite prints the one for trusted peers.',
    )
  }

  /** @param {SearchStatus} search */
  async show({ members, copies }) {
    const news = JSON.stringify([members.map(({ steps: _, ...member }) => member), copies.at(-1)])
    if (news === this.#news || this.#asking) return
    this.#asking = true
    // The page says so when its daemon is gone, and the next status tries again.
    const view = /** @type {SearchView | null} */ (await read('/api/search').catch(() => null))
    this.#asking = false
    if (view === null) return
    this.#news = news
    this.#curves.showSearch([...view.scores.map((one) => chart('scores', one)), ...view.values.map((one) => chart('values', one))])
    for (const [i, card] of view.cards.entries()) if (this.#markups[i] !== card.markup) this.#fill(i, card)
  }

  /** A table keeps where it was scrolled to, and the keyboard's focus. @param {number} i @param {SearchView['cards'][number]} card */
  #fill(i, { title, markup }) {
    this.#markups[i] = markup
    const card = this.#cards.children[i] ?? this.#cards.appendChild(element('section', 'card'))
    const made = element('div')
    // The daemon has escaped all that came from outside.
    made.innerHTML = markup
    const [shown, table] = [card.querySelector('table'), made.querySelector('table')]
    if (shown !== null && table !== null) shown.replaceWith(table)
    else card.replaceChildren(element('h2', '', title), ...made.children)
  }
}

/** @param {string} id @param {string} [className] */
function place(id, className) {
  return Object.assign(element('div', className), { id })
}

/** @param {string} where @param {SearchView['scores'][number]} chart @returns {Chart} */
function chart(where, { lines, ...caption }) {
  const points = lines.map((line) => line.points)
  return {
    place: where,
    caption,
    question: { ...caption, lines: lines.map(({ points: _, ...look }) => look) },
    table: (axis, smooth) => tableOf(points, axis, caption.isSetting ? undefined : smooth),
  }
}

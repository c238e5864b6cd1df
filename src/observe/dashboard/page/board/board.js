/**
 * Connect Four against the current policy, loaded only in such a run. The page keeps the moves; the daemon judges them and answers with the policy's. Each
 * column is a button: the arrow keys go between them, and the digits play one.
 */

import { byId, element, write } from '../../../charts/elements.js'
import { count } from '../../../charts/numbers.js'
import { read } from '../connection.js'

/** @typedef {import('../../../../ports/play.ts').BoardGame} BoardGame */

const TITLE = 'Play against the current policy'
const [ROWS, COLUMNS] = [6, 7]
/** Of the players, the first one first. */
const COLOURS = ['red', 'yellow']
/** @type {BoardGame} */
const NEW_GAME = { moves: [], isOver: false, winning: [], version: null }

export class Board {
  #game = NEW_GAME
  /** The person's: 0 begins. */
  #seat = 0
  #columns = Array.from({ length: COLUMNS }, (_, column) => this.#column(column))
  #line = Object.assign(element('p'), { id: 'board-line', role: 'status' })
  #about = element('p', 'muted')

  constructor() {
    document.head.append(Object.assign(document.createElement('link'), { rel: 'stylesheet', href: '/board/board.css' }))
    const grid = Object.assign(element('div'), { id: 'board', role: 'group', ariaLabel: 'Board' })
    grid.append(...this.#columns)
    const buttons = element('div', 'buttons')
    for (const [seat, text] of ['New game, you begin', 'New game, the policy begins'].entries()) {
      buttons.appendChild(element('button', '', text)).addEventListener('click', () => this.#begin(seat))
    }
    const side = element('div')
    const keys = element('p', 'muted', 'Click a column. On the board, the keys 1 to 7, or the arrows and Enter, work too.')
    side.append(this.#line, buttons, keys, this.#about)
    const card = Object.assign(element('section', 'card'), { id: 'board-card', ariaLabel: TITLE })
    card.append(element('h2', '', TITLE), grid, side)
    card.addEventListener('keydown', (event) => this.#press(event))
    byId('policy-card').parentElement?.before(card)
    this.#begin(0)
  }

  /** @param {number} column */
  #column(column) {
    const button = element('button')
    button.append(...Array.from({ length: ROWS }, () => element('i')), element('span', '', String(column + 1)))
    button.addEventListener('click', () => this.#play(column))
    return button
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    if (event.ctrlKey || event.metaKey || event.altKey) return
    const at = this.#columns.indexOf(/** @type {HTMLElement} */ (event.target))
    const isDigit = /^[1-7]$/.test(event.key)
    const step = at < 0 ? undefined : { ArrowLeft: -1, ArrowRight: 1 }[event.key]
    if (!isDigit && step === undefined) return
    event.preventDefault()
    const column = isDigit ? Number(event.key) - 1 : (at + (step ?? 0) + COLUMNS) % COLUMNS
    this.#columns[column]?.focus()
    if (isDigit && !event.repeat) this.#play(column)
  }

  /** @param {number} seat */
  #begin(seat) {
    this.#seat = seat
    this.#show({ ...NEW_GAME }, `You are ${COLOURS[seat]}. Your move.`)
    if (seat === 1) void this.#ask([])
  }

  /** @param {number} column */
  #play(column) {
    const { moves, isOver } = this.#game
    if (isOver || moves.length % 2 !== this.#seat) return
    if (discsIn(moves, column).length === ROWS) write(this.#line, `Column ${column + 1} is full; choose another.`)
    else void this.#ask([...moves, column])
  }

  /** Shows `moves` at once, and takes them back if the daemon does not answer them. @param {readonly number[]} moves */
  async #ask(moves) {
    const before = this.#game
    const asked = { ...before, moves }
    this.#show(asked, 'The policy moves…')
    try {
      const game = /** @type {BoardGame} */ (await read(`/api/board?moves=${moves}`))
      // Meanwhile a new game may have begun.
      if (this.#game === asked) this.#show(game, this.#outcome(game))
    } catch (error) {
      if (this.#game === asked) this.#show(before, `The policy did not move: ${error instanceof Error ? error.message : error}`)
    }
  }

  /** @param {BoardGame} game */
  #outcome({ moves, isOver, winning, version }) {
    const answer = version === null ? '' : `The policy played column ${(moves.at(-1) ?? 0) + 1}. `
    if (!isOver) return `${answer}Your move, as ${COLOURS[this.#seat]}.`
    return `${answer}${winning.length === 0 ? 'A draw.' : version === null ? 'You win!' : 'It wins.'}`
  }

  /** @param {BoardGame} game @param {string} line */
  #show(game, line) {
    this.#game = game
    const { moves, isOver, winning, version } = game
    write(this.#line, line)
    if (version !== null) write(this.#about, `The policy plays greedily, and has had ${count(version)} updates.`)
    byId('board').dataset.seat = String(this.#seat)
    for (const [column, button] of this.#columns.entries()) {
      const discs = discsIn(moves, column)
      const held = discs.length === 0 ? 'empty' : `from the bottom ${discs.map((player) => COLOURS[player]).join(', ')}`
      button.ariaLabel = `Column ${column + 1}: ${held}`
      // A disabled button would lose the keyboard's focus.
      button.ariaDisabled = String(isOver || discs.length === ROWS)
      for (const [row, cell] of button.querySelectorAll('i').entries()) {
        const height = ROWS - 1 - row
        cell.className = COLOURS[discs[height] ?? -1] ?? ''
        cell.classList.toggle('next', height === discs.length)
        cell.classList.toggle('last', height === discs.length - 1 && column === moves.at(-1))
        cell.classList.toggle('winning', winning.includes(row * COLUMNS + column))
      }
    }
  }
}

/** The players whose discs are in a column, the lowest first. @param {readonly number[]} moves @param {number} column */
function discsIn(moves, column) {
  return moves.flatMap((move, i) => (move === column ? [i % 2] : []))
}

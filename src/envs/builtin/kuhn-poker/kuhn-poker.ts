/** KuhnPoker-v0: one hand per episode, with the rules in rules.ts. The player to move sees its own card and the betting only. */
import type { StateArray } from '../../contract/memory.ts'
import { Pcg64Rows } from '../../contract/pcg64.ts'
import { box, type Picture, type Shape } from '../../contract/picture.ts'
import { boxSpace } from '../../contract/spaces.ts'
import type { Space } from '../../contract/types.ts'
import type { Rows } from '../rows.ts'
import { actionOf, after, CARDS, isOver, moverOf, movesOf, NO_MOVES, OBSERVATION_SIZE, observe, payoff } from './rules.ts'

const PLAYER_COLOURS = [0xe63946, 0xf9c74f] as const

export class KuhnPokerRows implements Rows {
  readonly count: number
  readonly agents = 1
  readonly observationSpace = boxSpace([OBSERVATION_SIZE], 0, 1)
  readonly actionSpace: Space = { kind: 'discrete', n: 2 }
  readonly movers: Uint8Array
  readonly memory: readonly StateArray[]
  /** [count, 2] Each player's card. */
  readonly #cards: Uint8Array
  readonly #betting: Uint8Array
  readonly #streams: Pcg64Rows

  constructor(count: number) {
    this.count = count
    this.movers = new Uint8Array(count)
    this.#cards = new Uint8Array(2 * count)
    this.#betting = new Uint8Array(count).fill(NO_MOVES)
    this.#streams = new Pcg64Rows(count)
    this.memory = [this.movers, this.#cards, this.#betting, this.#streams.words]
  }

  seed(row: number, seed: number): void {
    this.#streams.seed(row, seed)
  }

  begin(row: number): void {
    const first = this.#streams.below(row, CARDS)
    this.#cards[2 * row] = first
    this.#cards[2 * row + 1] = (first + 1 + this.#streams.below(row, CARDS - 1)) % CARDS
    this.#betting[row] = NO_MOVES
    this.movers[row] = 0
  }

  observe(row: number, out: Float32Array, at: number): void {
    observe(this.#cards[2 * row + this.movers[row]!]!, this.#betting[row]!, out, at)
  }

  step(actions: Int32Array | Float32Array, observations: Float32Array, rewards: Float32Array, terminated: Uint8Array): void {
    for (let row = 0; row < this.count; row++) {
      const mover = this.movers[row]!
      const betting = after(this.#betting[row]!, actions[row]!)
      const over = isOver(betting)
      rewards[row] = over ? payoff(betting, this.#cards[2 * row + mover]! > this.#cards[2 * row + 1 - mover]!) : 0
      terminated[row] = over ? 1 : 0
      this.#betting[row] = betting
      this.movers[row] = moverOf(betting)
      this.observe(row, observations, row * OBSERVATION_SIZE)
    }
  }

  /** Draws player 0 on the left. A card shows one to three dots (jack to king), and its player's chips lie below it. */
  render(row: number): Picture {
    const betting = this.#betting[row]!
    const shapes = PLAYER_COLOURS.flatMap((colour, player): Shape[] => {
      const x = 2 + 4 * player
      const card = this.#cards[2 * row + player]!
      let chips = 1
      for (let move = player; move < movesOf(betting); move += 2) chips += actionOf(betting, move)
      return [
        box(x - 1, 2, x + 1, 5, 0xffffff),
        ...Array.from(
          { length: card + 1 },
          (_, i): Shape => ({ kind: 'circle', x, y: 3.5 + 0.8 * (i - card / 2), radius: 0.25, colour: 0 }),
        ),
        ...Array.from({ length: chips }, (_, i): Shape => ({ kind: 'circle', x: x - 0.5 + i, y: 1, radius: 0.4, colour })),
      ]
    })
    return { left: 0, right: 8, bottom: 0, top: 6, background: 0x2a6f4e, shapes }
  }
}

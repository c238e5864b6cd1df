/**
 * MinAtar Freeway: lead a chicken from row 9 across eight lanes to row 0, 1 point per crossing. A car that hits the chicken sends it back.
 * The game ends after 2,501 frames, and has no difficulty ramping. Channels: chicken, car, then one per speed (1, the fastest, to 5) that
 * marks the cell behind a car.
 */
import { DOWN, UP } from './actions.ts'
import { GridRows, type GridSettings, SIZE } from './grid-rows.ts'

const Y = 0
const MOVE_TIMER = 1
const TIME_LEFT = 2
/**
 * The index in the state at which the cars begin. Each of the board's rows 1 to 8 has three numbers: x, timer, speed (frames between moves,
 * negative to the left).
 */
const CARS = 3
const TRACKS = 8
const NUMBERS = CARS + 3 * TRACKS

const COLUMN = 4
const HOME = SIZE - 1
/** The chicken can move at most once in three frames. */
const MOVE_INTERVAL = 3
const TIME = 2500
const SPEEDS = 5

export class FreewayRows extends GridRows {
  constructor(count: number, settings: GridSettings) {
    super(count, 2 + SPEEDS, NUMBERS, settings)
  }

  protected start(row: number, at: number): void {
    const s = this.state
    s[at + Y] = HOME
    s[at + MOVE_TIMER] = MOVE_INTERVAL
    s[at + TIME_LEFT] = TIME
    this.#redrawSpeeds(row, at)
  }

  /** Draws new speeds and directions for all cars, which keep their positions. */
  #redrawSpeeds(row: number, at: number): void {
    const s = this.state
    for (let car = at + CARS; car < at + NUMBERS; car += 3) {
      const speed = this.streams.below(row, SPEEDS) + 1
      s[car + 1] = speed
      s[car + 2] = this.streams.random(row) < 0.5 ? -speed : speed
    }
  }

  protected act(row: number, at: number, action: number): number {
    const s = this.state
    let reward = 0
    if (s[at + MOVE_TIMER] === 0 && (action === UP || action === DOWN)) {
      s[at + MOVE_TIMER] = MOVE_INTERVAL
      s[at + Y] = action === UP ? Math.max(0, s[at + Y]! - 1) : Math.min(HOME, s[at + Y]! + 1)
    }
    if (s[at + Y] === 0) {
      reward = 1
      this.#redrawSpeeds(row, at)
      s[at + Y] = HOME
    }
    for (let track = 1; track <= TRACKS; track++) {
      const car = at + CARS + 3 * (track - 1)
      if (s[car] === COLUMN && s[at + Y] === track) s[at + Y] = HOME
      if (s[car + 1]! > 0) {
        s[car + 1]! -= 1
        continue
      }
      const speed = s[car + 2]!
      s[car + 1] = Math.abs(speed)
      s[car] = (s[car]! + (speed > 0 ? 1 : SIZE - 1)) % SIZE
      if (s[car] === COLUMN && s[at + Y] === track) s[at + Y] = HOME
    }
    if (s[at + MOVE_TIMER]! > 0) s[at + MOVE_TIMER]! -= 1
    s[at + TIME_LEFT]! -= 1
    this.over = s[at + TIME_LEFT]! < 0
    return reward
  }

  protected draw(at: number, out: Float32Array, to: number): void {
    const s = this.state
    out[to + this.cell(COLUMN, s[at + Y]!, 0)] = 1
    for (let track = 1; track <= TRACKS; track++) {
      const car = at + CARS + 3 * (track - 1)
      const x = s[car]!
      const speed = s[car + 2]!
      out[to + this.cell(x, track, 1)] = 1
      out[to + this.cell((x + (speed > 0 ? SIZE - 1 : 1)) % SIZE, track, 1 + Math.abs(speed))] = 1
    }
  }
}

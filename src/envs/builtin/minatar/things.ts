/**
 * Lists of moving objects, stored within a game's integer state. A list is a count followed by five integers per object: x, y, step (-1 or
 * 1), frames until its next move, and frames until its next shot. `list` is the index of the count. The caller ensures that the list has
 * room.
 */
import { SIZE } from './grid-rows.ts'

/** The number of integers per object. The next constants are the offsets of the fields that follow x and y. */
export const THING = 5
export const STEP = 2
export const TIMER = 3
export const SHOT = 4

/** Appends an object to the list. */
export function add(s: Int32Array, list: number, x: number, y: number, step: number, timer: number, shot: number): void {
  const thing = list + 1 + s[list]! * THING
  s[list]! += 1
  s[thing] = x
  s[thing + 1] = y
  s[thing + STEP] = step
  s[thing + TIMER] = timer
  s[thing + SHOT] = shot
}

/** Removes the object at position `i`, and shifts the later objects down. */
export function remove(s: Int32Array, list: number, i: number): void {
  const thing = list + 1 + i * THING
  s.copyWithin(thing, thing + THING, list + 1 + s[list]! * THING)
  s[list]! -= 1
}

/** The list position of the first object in the cell (x, y), or -1. */
export function find(s: Int32Array, list: number, x: number, y: number): number {
  for (let i = 0, thing = list + 1; i < s[list]!; i++, thing += THING) if (s[thing] === x && s[thing + 1] === y) return i
  return -1
}

/** Moves the object that starts at index `thing` by its step. Returns true if the object left the board. */
export function advance(s: Int32Array, thing: number): boolean {
  const x = s[thing]! + s[thing + STEP]!
  s[thing] = x
  return x < 0 || x >= SIZE
}

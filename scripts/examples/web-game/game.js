/**
 * Harvest: a caught grape scores 1, and a caught stone costs 1. Positions run from 0 to 1, and heights from 1 (the vine) to 0 (the basket).
 * `window.game` is the hook for programs. With `?paused` in the address, the game only advances through that hook.
 */
import { draw } from './draw.js'

const TICK_MS = 140
const ROUND_TICKS = 80
const FALL_TICKS = 8
/** The distance that the basket moves in a tick. It crosses the field before a grape lands. */
const SPEED = 0.12
/** Half the width of the basket. */
const REACH = 0.1

let random, world

function reset(seed = Math.random() * 2 ** 32) {
  let bits = Math.imul(seed + 1, 0x9e3779b9)
  random = () => {
    bits = (Math.imul(bits, 1_664_525) + 1_013_904_223) | 0
    return (bits >>> 0) / 2 ** 32
  }
  world = { ticks: 0, score: 0, basket: 0.5, grape: drop(FALL_TICKS), stone: drop(FALL_TICKS / 2) }
  return state()
}

function drop(ticksLeft) {
  return { x: REACH + random() * (1 - 2 * REACH), ticksLeft }
}

/** `move` is -1 (left), 0 or 1 (right). */
function tick(move) {
  world.ticks++
  world.basket = Math.min(1 - REACH, Math.max(REACH, world.basket + move * SPEED))
  world.score += fall('grape') - fall('stone')
  return state()
}

/** Returns 1 if the thing lands in the basket, and otherwise 0. */
function fall(name) {
  const thing = world[name]
  if (--thing.ticksLeft > 0) return 0
  world[name] = drop(FALL_TICKS)
  return Math.abs(thing.x - world.basket) <= REACH ? 1 : 0
}

function state() {
  const fromBasket = ({ x, ticksLeft }) => ({ offset: x - world.basket, height: ticksLeft / FALL_TICKS })
  const view = { grape: fromBasket(world.grape), stone: fromBasket(world.stone) }
  return { view, score: world.score, isOver: world.ticks >= ROUND_TICKS }
}

const keys = new Set()
addEventListener('keydown', ({ key }) => keys.add(key))
addEventListener('keyup', ({ key }) => keys.delete(key))
addEventListener('blur', () => keys.clear())

/** `player` chooses the move for a view. A program may replace it. */
export const game = { reset, tick, state, player: () => keys.has('ArrowRight') - keys.has('ArrowLeft') }
window.game = game

let tickedAtMs = -Infinity
let lastRound = ''
let before

function frame(nowMs) {
  if (nowMs - tickedAtMs >= TICK_MS) {
    tickedAtMs = nowMs
    if (state().isOver) {
      lastRound = `Last round ${world.score} · `
      reset()
    }
    before = structuredClone(world)
    tick(game.player(state().view))
    document.querySelector('#score').textContent = `${lastRound}Score ${before.score}`
  }
  // The picture glides from the previous tick to the current one.
  const progress = (nowMs - tickedAtMs) / TICK_MS
  const place = ({ x, ticksLeft }) => ({ x, height: (ticksLeft - progress) / FALL_TICKS })
  const basket = before.basket + (world.basket - before.basket) * progress
  const timeLeft = 1 - (before.ticks + progress) / ROUND_TICKS
  draw({ basket, reach: REACH, grape: place(before.grape), stone: place(before.stone), timeLeft })
  requestAnimationFrame(frame)
}

reset()
if (location.search !== '?paused') requestAnimationFrame(frame)

/**
 * Connect Four between a person and a run's current policy. No game state is kept: each call replays the given moves in the environment,
 * and the policy answers with its greedy move. That costs one forward pass in the caller's thread; the learner only supplies a replica.
 */

import { layout } from '../engines/layout/layout.ts'
import { CELLS, COLUMNS, connects, EMPTY, landingCell } from '../envs/builtin/connect-four/board.ts'
import type { ResetResult } from '../envs/contract/types.ts'
import { sourceOf } from '../envs/identity/source.ts'
import { makeEnv } from '../envs/registry.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import type { BoardGame } from '../ports/play.ts'
import type { Replica } from '../ports/replica.ts'
import { GrapevineError } from '../util/errors.ts'
import { policyFacts } from './policy-facts.ts'
import { type FlatPolicy, policyOf } from './trained-policy.ts'

const GAME = 'ConnectFour-v0'

/**
 * The largest network, in parameters, that a person can play against: twenty times the default network. A forward pass of a larger one
 * would delay the peer's messages by more than a few milliseconds.
 */
const BOARD_PARAMETERS_MAX = 2_000_000

type Played = Pick<LearnerSettings, 'environment' | 'wrappers' | 'network' | 'algorithm'>
type Current = Pick<Replica, 'parameters' | 'normalisers' | 'version'>

/**
 * Returns a function that replays `moves` and adds the policy's reply, or null if the run is not the built-in Connect Four or its network
 * is custom or too large. The function throws `illegal_move` without playing anything.
 */
export function boardOf(run: Played, replica: () => Promise<Current>): ((moves: readonly number[]) => Promise<BoardGame>) | null {
  const { environment, wrappers, network, algorithm } = run
  const isGame = environment.id === GAME && sourceOf(GAME).kind === 'builtin'
  if (!isGame || network.own !== undefined || layout(network).parameterCount > BOARD_PARAMETERS_MAX) return null
  let current: { readonly of: Current; readonly policy: FlatPolicy } | null = null
  return async (moves) => {
    const { seen, ...before } = replayed(moves)
    if (before.isOver) return { ...before, version: null }
    const now = await replica()
    if (current?.of !== now) {
      const { parameters, normalisers, version } = now
      const trained = { environment, wrappers, network, normalisers, version, algorithm: algorithm.id }
      current = { of: now, policy: policyOf({ facts: policyFacts({ ...trained, run: '', steps: 0, returnMean: null }), parameters }) }
    }
    const column = current.policy.act(seen.observation, { deterministic: true, actionMask: seen.info.actionMask as Uint8Array })
    const { seen: _, ...after } = replayed([...moves, column as number])
    return { ...after, version: now.version }
  }
}

/** Replays `moves` in a new game. `seen` is the observation and info of the player to move. */
function replayed(moves: readonly number[]): Omit<BoardGame, 'version'> & { readonly seen: ResetResult } {
  const game = makeEnv(GAME)
  const cells = new Uint8Array(CELLS)
  let seen = game.reset()
  let isOver = false
  for (const [i, column] of moves.entries()) {
    const illegal = (why: string) => new GrapevineError('illegal_move', 'local', `Move ${i + 1} is not legal: ${why}.`)
    if (isOver) throw illegal('the game is over')
    if (!Number.isInteger(column) || column < 0 || column >= COLUMNS) throw illegal(`a column is a number from 0 to ${COLUMNS - 1}`)
    const cell = landingCell(cells, column)
    if (cell < 0) throw illegal('its column is full')
    cells[cell] = (i % 2) + 1
    const step = game.step(column)
    seen = step
    isOver = step.terminated
  }
  const winning = [...cells.keys()].filter((cell) => cells[cell] !== EMPTY && connects(cells, cell, cells[cell]!))
  return { moves, isOver, winning, seen }
}

/** Probes an instance of an environment for the properties that the learner must know before the first episode. */

import type { Goals } from '../../ports/goals.ts'
import { GrapevineError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { choicesOf, randomActions, sizeOf } from '../contract/spaces.ts'
import type { Environment } from '../contract/types.ts'
import { mayProbe } from '../host/grants.ts'
import { declaredSingle } from '../host/life/single.ts'
import { checkGoals } from './adapting/goals.ts'
import { isPromiseRefusal } from './adapting/promises.ts'

export interface Traits {
  /** Whether the environment gives action masks. */
  readonly masked: boolean
  readonly players: 1 | 2
  readonly goals?: Goals
}

/**
 * The number of random games that are played before training, to check that a two-player game's rewards sum to zero. Usually each player
 * wins at least one of these games. TRIED_MOVES limits their total moves.
 */
const TRIED_GAMES = 10
const TRIED_MOVES = 500

/**
 * Creates an instance and probes it with a reset and a step, or with a few random games if it is a game. Steps are left out unless
 * `mayProbe`. Throws `game` for an unsupported game. Other errors are ignored here, because the training instances will report them.
 */
export function traitsOf(make: () => Environment): Traits {
  let masked = false
  let players: Traits['players'] = 1
  let goals: Goals | undefined
  try {
    const environment = make()
    try {
      players = environment.players ?? 1
      goals = environment.computeRewards && checkGoals(environment)
      const masksLater = () => (mayProbe() ? hasMask(environment.step(firstAction(environment))) : declaredSingle()?.masked === true)
      masked = choicesOf(environment.actionSpace) > 0 && (hasMask(environment.reset()) || masksLater())
      if (players === 2 && mayProbe()) playGames(environment)
    } finally {
      environment.close()
    }
  } catch (error) {
    if ((error instanceof GrapevineError && error.code === 'game') || isPromiseRefusal(error)) throw error
  }
  return { masked, players, ...(goals && { goals }) }
}

function playGames(environment: Environment): void {
  const random = seededRandom(0, 'games')
  let { info } = environment.reset({ seed: 0 })
  for (let moves = 0, games = 0; moves < TRIED_MOVES && games < TRIED_GAMES; moves++) {
    const result = environment.step(randomActions(environment, info.actionMask, random))
    const over = result.terminated || result.truncated
    if (over) games++
    info = (over ? environment.reset() : result).info
  }
}

function hasMask({ info }: Pick<ReturnType<Environment['step']>, 'info'>): boolean {
  return info.actionMask !== undefined
}

/** A neutral action: the first value of each discrete component, and 0 for continuous ones (clamped to the bounds in a composite space). */
export function firstAction({ actionSpace, agents = 1 }: Environment): number | Float32Array {
  if (actionSpace.kind === 'discrete' && agents === 1) return 0
  const row = new Float32Array(sizeOf(actionSpace))
  if (actionSpace.kind === 'composite') {
    const { choices, low, high } = actionSpace
    row.set(
      low.map((bound, i) => Math.min(high[i]!, Math.max(bound, 0))),
      choices.length,
    )
  }
  return Float32Array.from({ length: agents * row.length }, (_, i) => row[i % row.length]!)
}

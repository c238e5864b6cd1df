/** What an environment's learner must know before the first episode, and only an instance tells. */

import type { Goals } from '../../ports/goals.ts'
import { GrapevineError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { checkGoals } from '../goals/module.ts'
import { choicesOf, randomActions, sizeOf } from '../spaces.ts'
import type { Environment } from '../types.ts'

export interface Traits {
  /** Whether it gives action masks. */
  readonly masked: boolean
  readonly players: 1 | 2
  readonly goals?: Goals
}

/** Random games that are played before anybody trains, so that both players have won one, and their moves in all at most. */
const TRIED_GAMES = 10
const TRIED_MOVES = 500

/**
 * Makes one, begins an episode in it and makes a step to see; of a game it plays a few. Throws `game` where that is none that can be learned. Other
 * failures are left to the instances that are learned in, which will tell.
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
      masked =
        choicesOf(environment.actionSpace) > 0 && (hasMask(environment.reset()) || hasMask(environment.step(firstAction(environment))))
      if (players === 2) playGames(environment)
    } finally {
      environment.close()
    }
  } catch (error) {
    if (error instanceof GrapevineError && error.code === 'game') throw error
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

/** The first of all choices, and the numbers nearest to 0. */
function firstAction({ actionSpace, agents = 1 }: Environment): number | Float32Array {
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

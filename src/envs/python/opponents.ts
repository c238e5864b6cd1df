/**
 * The scripted opponents that a Python game provides. They run in a separate Python process with one instance of the game. That process
 * lives from the first move until the thread ends.
 */
import { GrapevineError } from '../../util/errors.ts'
import type { Opponent } from '../contract/types.ts'
import { wordsOf } from '../identity/python-names.ts'
import type { BridgePlan } from './plan.ts'
import { PythonSingle } from './single.ts'

/** One instance for each combination of environment and options. */
const games = new Map<string, PythonSingle>()

/**
 * Returns the game's opponents by name. `plan` must be for a single instance. An opponent throws the error `opponent` if its Python
 * function raises or returns no action.
 */
export function bridgedOpponents(plan: BridgePlan): Readonly<Record<string, Opponent>> {
  const opponent =
    (name: string): Opponent =>
    (observation, mask, random) => {
      const moved = gameOf(plan).move({ name, observation: [...observation], mask: [...mask], seed: random.uint32() })
      if ('action' in moved) return plan.description.action.kind === 'discrete' ? moved.action[0]! : Float32Array.from(moved.action)
      const message = `The opponent "${name}" of ${wordsOf(plan.task)} ${moved.reason}; correct it.`
      throw new GrapevineError('opponent', 'local', message, { opponent: name })
    }
  return Object.fromEntries((plan.description.opponents ?? []).map((name) => [name, opponent(name)]))
}

function gameOf(plan: BridgePlan): PythonSingle {
  const key = JSON.stringify([plan.task, plan.options])
  const known = games.get(key)
  if (known !== undefined) return known
  const game = new PythonSingle(plan)
  game.reset({ seed: 0 })
  games.set(key, game)
  return game
}

/**
 * Resolves `--opponent` to one of the game's named opponents, or else to a saved policy. Every failure has the code `opponent` and names
 * the given value.
 */
import { stat } from 'node:fs/promises'
import { clausesOf, differencesOf } from '../envs/rehearsal/fit/fit.ts'
import { trainedEnvironment } from '../envs/rehearsal/fit/spaces.ts'
import { type NamedOpponent, type OpponentChoice, opponentNames, requireOpponent } from '../learn/evaluate/opponents.ts'
import { networkFault } from '../learn/networks/fit.ts'
import { policyOf } from '../policies/trained-policy.ts'
import type { PolicyFacts, PolicyFile } from '../ports/policy.ts'
import { GrapevineError } from '../util/errors.ts'

/**
 * Returns the opponent that `given` names. `facts` describes the evaluated policy in the environment used here. `isGreedy` says whether a
 * saved opponent acts greedily.
 */
export async function chosenOpponent(
  given: string,
  facts: PolicyFacts,
  load: (path: string, environmentId: string) => Promise<PolicyFile>,
  isGreedy: (opponent: PolicyFacts) => boolean,
): Promise<OpponentChoice> {
  const game = { ...facts.environment, opponent: given }
  if (opponentNames(game).includes(given) || (await stat(given).catch(() => null)) === null) {
    requireOpponent(game, ', and no policy file is at that path')
    return given
  }
  const refused = (why: string) => new GrapevineError('opponent', 'local', `${given} cannot be the opponent. ${why}`, { opponent: given })
  try {
    const saved = await load(given, game.id)
    const { id, players } = saved.facts.environment
    const misfits = clausesOf(differencesOf(trainedEnvironment(saved.facts), trainedEnvironment(facts)), ['misfit'])
    const fault = misfits.join('; ') || networkFault(saved.facts, game.id, game.options)
    if (fault !== null) throw new GrapevineError('network_mismatch', 'local', fault, { fault })
    if (players === undefined) throw refused(`It was trained in ${id}, which is not a game in turns; name a policy of this game.`)
    const [policy, deterministic] = [policyOf(saved), isGreedy(saved.facts)]
    const act: NamedOpponent['act'] = (observation, mask, random) =>
      policy.act(observation, { deterministic, seed: random.uint32(), actionMask: mask.length === 0 ? undefined : mask })
    return { name: given, act }
  } catch (error) {
    if (!(error instanceof GrapevineError) || error.code === 'opponent') throw error
    const { fault } = error.data
    throw refused(fault === undefined ? error.message : `It does not fit the spaces of ${game.id}: ${fault}; name a policy of this game.`)
  }
}

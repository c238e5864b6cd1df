/** The names that settings have in other programs, so that an error message can suggest Grapevine's equivalent. */
import { bareName, hyperparameterMeant } from '../learn/other-names.ts'

const STEPS = ['step', 'steps', 'maxsteps', 'totalsteps', 'timesteps', 'totaltimesteps']

/**
 * Each entry maps other programs' `names`, in the normalised form of `bareName`, to Grapevine's setting (`here`) and the form of its value.
 */
const ELSEWHERE: readonly { readonly names: readonly string[]; readonly here: string; readonly value: string }[] = [
  { names: STEPS, here: 'until', value: 'steps=N' },
  { names: STEPS, here: 'rounds', value: 'N' },
  { names: ['workers', 'numworkers'], here: 'actors', value: 'N' },
  { names: ['port', 'host', 'bind'], here: 'listen', value: 'HOST:PORT' },
  { names: ['peers', 'workers', 'numworkers'], here: 'nodes', value: 'N' },
  { names: ['nodes', 'workers', 'numworkers'], here: 'peers', value: 'N' },
  { names: ['opponent'], here: 'set', value: 'opponent=NAME' },
  { names: ['attack', 'attackers'], here: 'hostile', value: 'PEERS:KIND' },
]

/** The setting among `known` that `word` probably means, and the form of its value. Returns null if there is no such setting. */
export function settingMeant(word: string, known: readonly string[]): { readonly name: string; readonly value: string } | null {
  const bare = bareName(word)
  const found = ELSEWHERE.find(({ names, here }) => names.includes(bare) && known.includes(here))
  if (found !== undefined) return { name: found.here, value: found.value }
  const hyperparameter = known.includes('set') ? hyperparameterMeant(word) : null
  return hyperparameter === null ? null : { name: 'set', value: `${hyperparameter}=VALUE` }
}

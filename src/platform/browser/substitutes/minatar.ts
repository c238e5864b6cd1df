/** MinAtar's games: they come once a run has asked for one. */
import type { makeGame as make } from '../../../envs/builtin/minatar/games.ts'
import { GrapevineError } from '../../../util/errors.ts'

let isWanted = false

export let makeGame: typeof make = () => {
  isWanted = true
  throw new GrapevineError('not_loaded', 'local', 'MinAtar is not loaded yet.')
}

/** Whether somebody asked for them, who may now ask again. */
export async function fetchGames(): Promise<boolean> {
  if (isWanted) ({ makeGame } = await import('../../../envs/builtin/minatar/games.ts'))
  return isWanted
}

/** Browser substitute for the imports of LunarLander (50 kB, with its physics) and of MinAtar. A tab fetches each only for such a run. */
import type * as lander from '../../../envs/builtin/lander/lander.ts'
import type * as minAtar from '../../../envs/builtin/minatar/games.ts'

export let LanderRows: typeof lander.LanderRows
export let makeGame: typeof minAtar.makeGame

/** Call this before the environment `id` is created. */
export async function loadEnvironment(id: string): Promise<void> {
  if (id.startsWith('LunarLander')) LanderRows = (await import('../../../envs/builtin/lander/lander.ts')).LanderRows
  if (id.startsWith('MinAtar/')) makeGame = (await import('../../../envs/builtin/minatar/games.ts')).makeGame
}

/** Browser substitute for the catalogue's import of LunarLander. Its physics engine has 50 kB, which a tab fetches only for such a run. */
import type * as lander from '../../../envs/builtin/lander/lander.ts'

export let LanderRows: typeof lander.LanderRows

/** Call this before the environment `id` is created. */
export async function loadPhysics(id: string): Promise<void> {
  if (id.startsWith('LunarLander')) LanderRows = (await import('../../../envs/builtin/lander/lander.ts')).LanderRows
}

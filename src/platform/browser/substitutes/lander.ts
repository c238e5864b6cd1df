/** LunarLander, whose physics weigh a sixth of all that a tab loads: they come once a run has asked for them. */
import type { LanderRows as Rows } from '../../../envs/builtin/lander/lander.ts'
import { GrapevineError } from '../../../util/errors.ts'

let isWanted = false

class NotYet {
  constructor() {
    isWanted = true
    throw new GrapevineError('not_loaded', 'local', 'LunarLander is not loaded yet.')
  }
}

export let LanderRows = NotYet as unknown as typeof Rows

/** Whether somebody asked for them, who may now ask again. */
export async function fetchPhysics(): Promise<boolean> {
  if (isWanted) ({ LanderRows } = await import('../../../envs/builtin/lander/lander.ts'))
  return isWanted
}

/** Whether an environment gives action masks, which its learner must know before the first episode. */
import { choicesOf, sizeOf } from '../spaces.ts'
import type { Environment } from '../types.ts'

/** Makes one, begins an episode in it and makes a step to see; false where that fails, which those that are learned in will tell. */
export function givesMasks(make: () => Environment): boolean {
  try {
    const environment = make()
    try {
      return choicesOf(environment.actionSpace) > 0 && (hasMask(environment.reset()) || hasMask(environment.step(firstAction(environment))))
    } finally {
      environment.close()
    }
  } catch {
    return false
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

/**
 * Gives the last peer of a simulated swarm another environment than the others have. All simulated peers make their environments from one
 * registry, so the environment asks whose turn it is.
 */
import { boxSpace } from '../../../src/envs/contract/spaces.ts'
import type { Environment, Space } from '../../../src/envs/contract/types.ts'
import type { SimulatedNode } from '../../../src/sim/node.ts'
import { changed, type SmallTask } from '../small/task.ts'

type Action = Parameters<Environment['step']>[0]

let isLastPeer = false

/** Makes `node` the peer whose environment differs. Returns a function that gives it the ordinary environment again. */
export function singleOut({ core }: SimulatedNode): () => void {
  const { update } = core!
  core!.update = () => {
    isLastPeer = true
    update.call(core)
    isLastPeer = false
  }
  return () => {
    core!.update = update
  }
}

/** The last peer's environment is faulty: it reports its costs as rewards. */
export function withWrongSign(task: SmallTask): SmallTask {
  const make = (): Environment => {
    const inner = task.make()
    return changed(inner, {
      step(action) {
        const result = inner.step(action)
        return isLastPeer ? { ...result, reward: -result.reward } : result
      },
    })
  }
  return { ...task, make }
}

/** The last peer plays another level, on which every action is mirrored. One more input names the level. */
export function withLevels(task: SmallTask): SmallTask {
  const make = (): Environment => {
    const inner = task.make()
    const { low, high } = inner.observationSpace
    const named = <T extends { readonly observation: Float32Array }>(result: T): T => ({
      ...result,
      observation: Float32Array.of(...result.observation, Number(isLastPeer)),
    })
    return changed(inner, {
      observationSpace: boxSpace([low.length + 1], [...low, 0], [...high, 1]),
      reset: (how) => named(inner.reset(how)),
      step: (action) => named(inner.step(isLastPeer ? mirrored(action, inner.actionSpace) : action)),
    })
  }
  return { ...task, make }
}

function mirrored(action: Action, space: Space): Action {
  if (space.kind === 'discrete') return space.n - 1 - (action as number)
  if (space.kind === 'box') return (action as Float32Array).map((value, i) => space.low[i]! + space.high[i]! - value)
  throw new Error('Only a Discrete or a Box action can be mirrored. Choose other --tasks for the sides with levels.')
}

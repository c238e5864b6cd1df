import type { Engine } from '../engines/engine.ts'
import { momentKinds } from '../engines/optimisers.ts'
import type { RunningMoments } from '../envs/wrappers/moments.ts'
import type { GroupDescription } from '../ports/group.ts'
import type { LearnerDescription } from '../ports/learner.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import type { Algorithm } from './algorithms/algorithm.ts'

export function describeLearner(
  algorithm: Algorithm,
  engine: Engine,
  settings: LearnerSettings,
  normalisers: readonly RunningMoments[],
): LearnerDescription {
  const { network } = algorithm
  const experience = algorithm.sharing?.format
  const moments = settings.moments === 'averaged' ? momentKinds(algorithm.update.optimiser.spec) : []
  const [ofCritic] = algorithm.critic?.normalisers ?? []
  return {
    slices: network.slices,
    parameterCount: network.parameterCount,
    engine: engine.name,
    ...(engine.kernels && { kernels: engine.kernels }),
    ...(engine.fallback && { engineFallback: engine.fallback }),
    ...(settings.machine && { machine: settings.machine }),
    ...(moments.length === 0 ? {} : { moments }),
    ...(experience === undefined ? {} : { experience }),
    ...(ofCritic && { criticNormaliser: normalisers.indexOf(ofCritic) }),
    ...(algorithm.group && {
      group: timed({ ...algorithm.group.description, ...(algorithm.actor && { collectsAhead: true }) }, settings),
    }),
  }
}

/** Adds estimates of an iteration's duration to `group`, for use until a real iteration has been timed. */
function timed(group: GroupDescription, { maxStepsPerSecond, machine }: LearnerSettings): GroupDescription {
  const throttledMs = maxStepsPerSecond ? (1_000 * group.steps) / maxStepsPerSecond : 0
  const expectedMs = Math.max((machine?.reason ?? 'pace') === 'pace' ? throttledMs : 0, (machine?.sampleMs ?? 0) * group.steps)
  return { ...group, ...(throttledMs > 0 && { throttledMs }), ...(expectedMs > 0 && { expectedMs }) }
}

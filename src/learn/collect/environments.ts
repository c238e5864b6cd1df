/** The environments that a learner's settings name, in their wrappers. */

import { findEnvironment, makeVectorEnv } from '../../envs/registry.ts'
import type { FaultTeller } from '../../envs/types.ts'
import { wrapFor } from '../../envs/wrappers/channels-first.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { LearnerSettings } from '../../ports/learner.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { ActorLife } from './actors.ts'

/** `count` of them as one vector; with `faults`, those that throw are made anew. Throws GrapevineErrors of the registry and the wrappers, and `network_mismatch`. */
export function makeEnvironments(settings: LearnerSettings, count: number, faults?: FaultTeller): WrappedVector {
  const { id, options } = settings.environment
  const { input } = settings.network
  const made = wrapFor(input, makeVectorEnv(id, count, options, faults), settings.wrappers)
  const { shape } = made.observationSpace
  if (shape.length === input.length && shape.every((size, i) => size === input[i])) return made
  made.close()
  throw new GrapevineError(
    'network_mismatch',
    'local',
    `The network takes observations of shape [${input}], but ${findEnvironment(id).id} gives [${shape}].`,
    { input, shape },
  )
}

/** The same for an actor thread: each step is a sign of life. `first`: number of the first of them in their thread. */
export function livingEnvironments(settings: LearnerSettings, count: number, life: ActorLife, first = 0): WrappedVector {
  const environment = makeEnvironments(settings, count, { first, tell: (message) => life.tell(message) })
  return {
    ...environment,
    step(actions, out) {
      environment.step(actions, out)
      life.beat()
    },
  }
}

/**
 * The same as two vectors, half of the environments each, where their steps can begin early: while one half steps, in processes of its own (half of the
 * option `processes`, rounded up), the policy can act in the other. Else they are one vector.
 */
export function overlappingEnvironments(settings: LearnerSettings, count: number, life: ActorLife): readonly WrappedVector[] {
  const whole = livingEnvironments(settings, count, life)
  if (whole.begin === undefined || count < 2) return [whole]
  whole.close()
  const { id, options } = settings.environment
  const { processes } = options
  const halved = typeof processes === 'number' ? { ...options, processes: Math.ceil(processes / 2) } : options
  const half = (size: number, first: number) => livingEnvironments({ ...settings, environment: { id, options: halved } }, size, life, first)
  return [half(Math.ceil(count / 2), 0), half(Math.floor(count / 2), Math.ceil(count / 2))]
}

/** Hears when environments are at work, so that whoever cannot look into their thread sees how far they are. */
export interface StepWatch {
  /** All of them begin a step or a reset. */
  begin(): void
  /** One of them has made its step; not told where all step together. */
  stepped(): void
  /** All have made a step, or a reset (`steps` 0). */
  end(steps: number): void
}

export function watchedEnvironments(environment: WrappedVector, watch: StepWatch): WrappedVector {
  return {
    ...environment,
    reset(seed, observations) {
      watch.begin()
      try {
        environment.reset(seed, observations)
      } finally {
        watch.end(0)
      }
    },
    step(actions, out) {
      watch.begin()
      try {
        environment.step(actions, out)
      } finally {
        watch.end(environment.count)
      }
    },
  }
}

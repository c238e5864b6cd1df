/**
 * Makes the environments that an algorithm asks for, and remembers them for the learner. An algorithm may ask for several vectors, which
 * are then numbered one after the other. It may also replace its vector by one of another size, which keeps the normalisers' statistics.
 */

import type { FaultTeller, VectorEnvironment } from '../../envs/contract/types.ts'
import type { Outage } from '../../envs/host/outage/outage.ts'
import type { RunningMoments } from '../../envs/wrappers/moments.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { Sizer } from '../sizes/sizer.ts'
import type { OtherPlayer } from './collector.ts'
import { inheritMemory, makeEnvironments, type StepWatch, watchedEnvironments } from './environments.ts'
import type { TrainingVector } from './lanes.ts'

interface Making extends Required<Pick<FaultTeller, 'tell' | 'warn'>> {
  readonly settings: LearnerSettings
  /** The index of this learner's first environment among those of its peer. */
  readonly firstEnvironment: number
  readonly sizer: Sizer
  /** The opponent in a game of self-play. */
  readonly rival: OtherPlayer | undefined
  readonly watch: StepWatch | undefined
  readonly outage: Outage | undefined
}

export class EnvironmentMaker {
  /** The statistics of all normalisers. */
  readonly moments: RunningMoments[] = []
  /** The vectors in use, each followed by the parts into which it is split. */
  readonly environments: WrappedVector[] = []
  readonly #making: Making
  #nextIndex: number
  #newest: TrainingVector | undefined

  constructor(making: Making) {
    this.#making = making
    this.#nextIndex = making.firstEnvironment
  }

  /** Makes a further vector of `count` environments, with normalisers of its own. */
  add(count: number): TrainingVector {
    const vector = this.#make(count)
    this.moments.push(...vector.moments)
    return this.#putInUse(vector, count)
  }

  /** Makes a vector of `count` environments in place of those in use, which `close` closes. Instances that can go on running do so. */
  replace(count: number, close: () => void): TrainingVector {
    const replaced = this.#newest
    const running = replaced?.resized?.(count)
    close()
    this.#nextIndex = this.#making.firstEnvironment
    this.environments.length = 0
    const vector = this.#make(count, this.moments, running)
    if (replaced) inheritMemory(vector, replaced)
    return this.#putInUse(vector, count)
  }

  #make(count: number, moments?: RunningMoments[], running?: VectorEnvironment): TrainingVector {
    const { settings, tell, warn, outage, watch } = this.#making
    const faults = { first: this.#nextIndex, tell, warn, outage, stepped: () => watch?.stepped() }
    return makeEnvironments(settings, count, faults, moments, running)
  }

  #putInUse(vector: TrainingVector, count: number): TrainingVector {
    const { sizer, rival, watch } = this.#making
    this.#newest = vector
    this.#nextIndex += count
    const made = rival === undefined ? vector : { ...vector, rival }
    // An environment with several agents has a row for each of them.
    sizer.setAgents(made.count / count)
    this.environments.push(made, ...(made.split?.vectors ?? []))
    return watch === undefined ? made : watchedEnvironments(made, watch)
  }
}

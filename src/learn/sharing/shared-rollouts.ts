/**
 * Keeps `learning.SharedRollouts` available for custom algorithms written for earlier releases. The class collects from this peer's
 * environments only.
 */
import type { RolloutFormat, SharedExperience, SharedRollout } from '../../ports/experience.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { experienceShape } from '../collect/collector.ts'
import { Rollout, type RolloutOptions } from '../collect/rollout.ts'
import { createPolicyHead } from '../networks/policy-head.ts'
import { formatOf, type Sharing } from './sharing.ts'

interface SharedRolloutsOptions extends Omit<RolloutOptions, 'policy'> {
  readonly maxRows: number
  readonly maxLag: number
  readonly clipped?: unknown
}

/** @deprecated Use `Rollout`. */
export class SharedRollouts extends Rollout implements Sharing {
  declare readonly logProbs: Float32Array
  readonly format: RolloutFormat
  readonly lateSteps = 0

  /** Always null, which tells the algorithm to use its own `Rollout`. */
  static of(_settings: LearnerSettings, _options: SharedRolloutsOptions): SharedRollouts | null {
    return null
  }

  constructor(options: SharedRolloutsOptions, _actorSeed: number, _groups?: number) {
    const { network, environment, length } = options
    super({ ...options, policy: createPolicyHead(network, environment.actionSpace), scores: true })
    this.format = formatOf(experienceShape(environment, length), environment.actionSpace)
  }

  offer(): SharedRollout | null {
    return null
  }

  take(_sender: string, _experience: SharedExperience): boolean {
    return false
  }

  shrink(_times: number): void {}

  describe(_statistics: Record<string, number>): void {}
}

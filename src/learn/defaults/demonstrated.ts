/** The defaults of a run that begins with a policy cloned from demonstrations. Pure. */
import type { HyperValue } from '../../ports/learner-settings.ts'
import { hyperparameterRules, overPreset } from '../hyperparameters.ts'

type Values = Readonly<Record<string, HyperValue>>

/** Critics learn alone for this share of the budget, up to so many steps. With a replay buffer each step brings an update. */
const WARM_UP = { share: 0.1, onPolicySteps: 50_000, offPolicySteps: 3_000 }

/** Of each batch of an off-policy learner. */
const DEMONSTRATION_SHARE = 0.25

/** SAC imitates for at least so many updates. Critics that have had fewer lead the actor away from a good clone. */
const IMITATION_UPDATES = 10_000

/** Of the usual divergence of an iteration. With all of it, a policy cloned on MountainCar lost up to a quarter of its score for a while. */
const KL_SHARE = 0.25

interface Task {
  readonly algorithm: string
  readonly isCloned?: true
  readonly given?: readonly string[]
  readonly horizonSteps?: number
}

/** `planned` with what its algorithm has of these, unless the user has `given` it. */
export function withDemonstrations(planned: Values, task: Task, preset: { readonly horizonSteps: number }): Values {
  const { algorithm, isCloned, given = [], horizonSteps: budget = preset.horizonSteps } = task
  if (!isCloned) return planned
  const rules = hyperparameterRules(algorithm)
  const most = 'learningStarts' in rules ? WARM_UP.offPolicySteps : WARM_UP.onPolicySteps
  const wanted = {
    criticWarmupSteps: Math.min(most, Math.ceil(WARM_UP.share * budget)),
    demonstrationShare: DEMONSTRATION_SHARE,
    imitationUpdates: IMITATION_UPDATES,
    adaptiveKl: typeof planned.adaptiveKl === 'number' ? KL_SHARE * planned.adaptiveKl : null,
  }
  const open = Object.entries(wanted).filter(([name]) => name in rules && !given.includes(name))
  return overPreset(algorithm, planned, Object.fromEntries(open))
}

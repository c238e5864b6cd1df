/** Pure functions that give the defaults of a run whose policy is first cloned from demonstrations. */
import type { HyperValue } from '../../ports/learner-settings.ts'
import { hyperparameterRules, overPreset } from '../hyperparameters.ts'

type Values = Readonly<Record<string, HyperValue>>

/**
 * The warm-up, in which only the critics learn, lasts this share of the run's steps, capped at these numbers. The off-policy cap is lower
 * because an off-policy algorithm updates at every step.
 */
const WARM_UP = { share: 0.1, onPolicySteps: 50_000, offPolicySteps: 3_000 }

/** The share of each off-policy batch that comes from demonstrations. */
const DEMONSTRATION_SHARE = 0.25

/** SAC imitates for at least this many updates. Critics with fewer updates lead the actor away from a good cloned policy. */
const IMITATION_UPDATES = 10_000

/**
 * The share of PPO's usual KL divergence per iteration (`adaptiveKl`) that is used after cloning. With the full target, a policy cloned on
 * MountainCar temporarily lost up to a quarter of its score.
 */
const KL_SHARE = 0.25

interface Task {
  readonly algorithm: string
  readonly isCloned?: true
  readonly given?: readonly string[]
  readonly horizonSteps?: number
}

/** For a cloned policy, adds to `planned` those demonstration defaults that the algorithm has and the user has not `given`. */
export function withDemonstrations(planned: Values, task: Task, preset: { readonly horizonSteps: number }): Values {
  const { algorithm, isCloned, given = [], horizonSteps: budget = preset.horizonSteps } = task
  if (!isCloned) return planned
  const rules = hyperparameterRules(algorithm)
  const most = 'learningStarts' in rules ? WARM_UP.offPolicySteps : WARM_UP.onPolicySteps
  const wanted = {
    criticWarmupSteps: Math.min(most, Math.ceil(WARM_UP.share * budget)),
    demonstrationShare: DEMONSTRATION_SHARE,
    imitationUpdates: IMITATION_UPDATES,
    noiseCorrelation: 0,
    noiseFadeSteps: null,
    adaptiveKl: typeof planned.adaptiveKl === 'number' ? KL_SHARE * planned.adaptiveKl : null,
  }
  const open = Object.entries(wanted).filter(([name]) => name in rules && !given.includes(name))
  return overPreset(algorithm, planned, Object.fromEntries(open))
}

/** Each heuristic of PPO's defaults, as the change that leaves it out. */
import type { Flags } from '../runner/study.ts'
import type { Patch } from './patched.ts'

interface Ablation {
  /** The tasks on which the heuristic is meant to help, and some on which it could harm. None is unseen. */
  readonly tasks: readonly string[]
  readonly set?: Flags
  readonly patch?: Patch
}

const RECIPE = 'learn/defaults/recipe.ts'
const PPO = 'learn/algorithms/ppo'

const MIXED = ['Dispatch', 'Unicycle', 'Pendulum']
const RARE = ['FarKey', 'SlipperyKey']

export const ABLATIONS: Readonly<Record<string, Ablation>> = {
  'no-centring': { tasks: ['Dials', 'Pendulum'], patch: ['envs/wrappers/values/units.ts', 'lengthsVary ? 0 : reward', '0'] },
  'no-screening': { tasks: ['BadReward', 'BadObservation'], patch: ['envs/wrappers/outliers.ts', 'training === null', 'true'] },
  'no-pop-art': {
    tasks: [...MIXED, 'Machine', 'Truncated', 'Dials'],
    patch: ['learn/defaults/normalisers.ts', 'popArt ? { popArt } : {}', '{}'],
  },
  'no-normaliser': { tasks: ['Dispatch', 'Trading'], patch: ['learn/defaults/wrappers.ts', 'return isOpen &&', 'return false &&'] },
  'no-adaptive-kl': { tasks: MIXED, set: { adaptiveKl: 'null' } },
  'no-larger-kl': { tasks: ['Signals', 'Lamps'], set: { adaptiveKl: '0.016' } },
  'no-running-variance': {
    tasks: ['Machine', 'Farm', 'Cliff', 'Unicycle'],
    patch: [`${PPO}/advantages.ts`, 'Math.max(own, adaptation.runningVariance(own))', 'own'],
  },
  'no-adaptive-lambda': { tasks: ['Dispatch', 'Trading', 'Machine'], set: { adaptiveLambda: 'false' } },
  'no-correlated-noise': { tasks: ['MountainCar', 'Unicycle', 'Pendulum'], set: { noiseCorrelation: '0' } },
  'no-narrow-start': { tasks: ['Unicycle', 'Arm', 'Lamps'], set: { logStdInit: '0' } },
  'no-log-barrier': { tasks: ['Bins', 'Fleet', 'Machine'], set: { logBarrier: '0', explorationSteps: '0' } },
  'no-reach': { tasks: ['Papers', 'Chain', 'WideDials'], patch: ['envs/module/reach.ts', 'TRUSTED_WIDTH = 8', 'TRUSTED_WIDTH = Infinity'] },
  'no-entropy': { tasks: ['Trading', 'Cliff'], patch: [RECIPE, "actionSpace.kind === 'box' && { entropy", 'true && { entropy'] },
  'no-novelty': { tasks: ['Key', 'FarKey'], set: { noveltyBonus: '0' } },
  'no-variance-floor': { tasks: RARE, patch: [`${PPO}/advantages.ts`, 'rarity * rarity * unit * unit', '0'] },
  'no-gamma-warmup': { tasks: ['Arm', 'Dispatch', 'Bins'], set: { gammaWarmupSteps: '0' } },
  'no-sized-rollout': { tasks: ['Dials', 'Pendulum'], set: { rolloutLength: '256', batchSize: '1024' } },
  'no-grids': { tasks: ['Board'], patch: ['learn/defaults/shapes.ts', 'LEAST_SIDE = 4', 'LEAST_SIDE = Infinity'] },
  'no-image-rates': { tasks: ['Board', 'Wave'], patch: [RECIPE, '...byObservation(situation),', ''] },
  'no-frames': { tasks: ['Wave'], set: { frameStack: '1' } },
  'no-fault-penalty': { tasks: ['Illegal'], patch: ['envs/limits.ts', 'BROKEN_SHARE_OF_TASK = 0.1', 'BROKEN_SHARE_OF_TASK = 2'] },
  'no-weight-cap': { tasks: ['Lagged'], patch: [`${PPO}/samples.ts`, 'MAX_WEIGHT = 100', 'MAX_WEIGHT = Infinity'] },
  'no-floor': { tasks: ['Cliff', 'FarKey', 'Board'], set: { explorationSteps: '0' } },
}

/** Each rule of the defaults and of gossip, as the change that leaves it out. */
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
const DIVIDED = `${PPO}/divided-rollout.ts`
const CHANGES = 'peer/gossip/changes'

const MIXED = ['Dispatch', 'Unicycle', 'Pendulum']

export const ABLATIONS: Readonly<Record<string, Ablation>> = {
  'no-centring': { tasks: ['Dials', 'Pendulum'], patch: ['envs/wrappers/values/units.ts', 'lengthsVary ? 0 : reward', '0'] },
  'no-screening': {
    tasks: ['BadReward', 'BadJackpot', 'BadObservation'],
    patch: ['envs/wrappers/outliers.ts', 'training === null', 'true'],
  },
  'no-pop-art': {
    tasks: ['Machine', 'Truncated', 'Dials'],
    patch: ['learn/defaults/normalisers.ts', 'popArt ? { popArt } : {}', '{}'],
  },
  'no-normaliser': { tasks: ['Dispatch', 'Trading'], patch: ['learn/defaults/wrappers.ts', 'return isOpen &&', 'return false &&'] },
  'no-adaptive-kl': { tasks: MIXED, set: { adaptiveKl: 'null' } },
  'no-larger-kl': { tasks: ['Signals', 'Lamps'], set: { adaptiveKl: '0.016' } },
  'no-running-variance': {
    tasks: ['Insurance', 'Machine', 'Unicycle'],
    patch: [`${PPO}/advantages.ts`, 'Math.max(own, adaptation.runningVariance(own))', 'own'],
  },
  'no-adaptive-lambda': { tasks: ['Dispatch', 'Signals', 'Bins', 'Arm'], set: { adaptiveLambda: 'false' } },
  'no-correlated-noise': { tasks: ['MountainCar', 'Unicycle', 'Pendulum'], set: { noiseCorrelation: '0' } },
  'no-narrow-start': { tasks: ['Unicycle', 'Arm', 'Lamps'], set: { logStdInit: '0' } },
  'no-log-barrier': { tasks: ['Bins', 'Fleet', 'Machine'], set: { logBarrier: '0', explorationSteps: '0' } },
  'no-reach': { tasks: ['Papers', 'Chain', 'WideDials'], patch: ['envs/module/reach.ts', 'TRUSTED_WIDTH = 8', 'TRUSTED_WIDTH = Infinity'] },
  'no-entropy': { tasks: ['Board', 'Wave'], patch: [RECIPE, "actionSpace.kind === 'box' || ofPictures", 'true || ofPictures'] },
  'no-novelty': { tasks: ['Key', 'FarKey'], set: { noveltyBonus: '0' } },
  'no-gamma-warmup': { tasks: ['Arm', 'Dispatch', 'Bins'], set: { gammaWarmupSteps: '0' } },
  'no-sized-rollout': { tasks: ['Dials', 'Pendulum'], set: { rolloutLength: '256', batchSize: '1024' } },
  'no-grids': { tasks: ['Board'], patch: ['learn/defaults/shapes.ts', 'LEAST_SIDE = 4', 'LEAST_SIDE = Infinity'] },
  'no-image-rates': { tasks: ['Board', 'Wave'], patch: [RECIPE, 'pictureValues(situation)\n', 'null\n'] },
  'no-shared-value': { tasks: ['Crowd'], set: { valueCoefficient: '0.5' } },
  'no-least-kl': { tasks: ['Crowd', 'CartPole'], set: { adaptiveKl: '0.016' } },
  'no-frames': { tasks: ['Wave'], set: { frameStack: '1' } },
  'no-fault-penalty': { tasks: ['Illegal'], patch: ['envs/limits.ts', 'BROKEN_SHARE_OF_TASK = 0.1', 'BROKEN_SHARE_OF_TASK = 2'] },
  'no-equal-rewards': { tasks: ['Cliff', 'Key'], patch: [`${PPO}/advantages.ts`, 'return hasNoGoal &&', 'return false &&'] },
  'no-smoothing': { tasks: ['Amounts'], set: { smoothAmounts: 'false' } },
  'no-table-rates': {
    tasks: ['Dispatch24', 'Portfolio'],
    patch: [`${PPO}/policy-rate.ts`, 'FULL_RATE_ROWS = 2', 'FULL_RATE_ROWS = Infinity'],
  },
  'no-lag': { tasks: ['Lagged'], set: { policyLag: '0' } },

  'no-centred-values': { tasks: ['Lamps/sac', 'Pendulum/sac', 'Fishery/dqn', 'Fleet/dqn', 'Cliff/dqn'], set: { centreValues: 'false' } },
  'no-greedy-returns': { tasks: ['Fishery/dqn', 'Fleet/dqn', 'Cliff/dqn'], set: { greedyReturns: 'false' } },

  'no-catching-up': { tasks: ['Dials/eight', 'Trading/eight'], patch: [DIVIDED, 'else this.#parts.update.takeArrivals()', ''] },
  'no-caught-up-anchor': {
    tasks: ['Machine/eight', 'Fishery/eight'],
    patch: [DIVIDED, 'revalue(parameters, logProbs)', 'revalue(parameters, logProbs.slice())'],
  },
  'no-level-anchor': { tasks: ['Dials/levels'], patch: [DIVIDED, 'if (observed && ', 'if (false && '] },
  'no-replay': { tasks: ['Advertising/eight', 'Dials/eight'], patch: [DIVIDED, 'FRACTION = 0.6', 'FRACTION = 0'] },
  'no-recent-mean': { tasks: ['Pendulum/eight', 'Dials/eight'], patch: [`${PPO}/advantages.ts`, 'divided?.aroundRecentMean(sums) ??', ''] },
  'no-lost-goal': { tasks: ['Cliff/eight'], patch: [DIVIDED, 'return reward < 0 &&', 'return false &&'] },
  'no-reweighting': { tasks: ['Advertising/eight'], patch: ['learn/learner-core.ts', 'of critic.normalisers)', 'of [])'] },
  'no-division': { tasks: ['Dials/eight'], patch: [`${CHANGES}/limits.ts`, 'mostPeers: 64', 'mostPeers: 1'] },
  'no-last-layer': { tasks: ['Pendulum/eight'], patch: [`${CHANGES}/blocks.ts`, 'usesPopArt && isCriticOutput(slice)', 'false'] },
  'no-exclusion': {
    tasks: ['Dials/sign-flip'],
    patch: [`${CHANGES}/guard.ts`, 'sender.isJudged ? this.judge(sender)', 'false ? this.judge(sender)'],
  },
  'no-forwarding': { tasks: ['Dials/star'], patch: [`${CHANGES}/forwarding.ts`, 'network.forwardAtOnce === undefined', 'true'] },
}

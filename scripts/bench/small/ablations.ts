/** Each rule of the defaults and of gossip, as the change that leaves it out. The comment above a change gives the rule's reason. */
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
  // A constant in every reward would dominate the values.
  'no-centring': { tasks: ['Dials', 'Pendulum'], patch: ['envs/wrappers/values/units.ts', 'lengthsVary ? 0 : reward', '0'] },
  // One absurd value would ruin the statistics. The price is that a first real jackpot is screened too (Lottery in traps.ts).
  'no-screening': {
    tasks: ['BadReward', 'BadJackpot', 'BadObservation'],
    patch: ['envs/wrappers/outliers.ts', 'training === null', 'true'],
  },
  // The scale of returns changes during a run.
  'no-pop-art': {
    tasks: ['Machine', 'Truncated', 'Dials'],
    patch: ['learn/defaults/normalisers.ts', 'popArt ? { popArt } : {}', '{}'],
  },
  // Inputs come in any units.
  'no-normaliser': { tasks: ['Dispatch', 'Trading'], patch: ['learn/defaults/wrappers.ts', 'return isOpen &&', 'return false &&'] },
  // No fixed learning rate suits every task. The rule helps on Tanks, Signals, Lamps and Biped, and harms on Dials and Swingup.
  'no-adaptive-kl': { tasks: MIXED, set: { adaptiveKl: 'null' } },
  // The divergences of several actions add up.
  'no-larger-kl': { tasks: ['Signals', 'Lamps'], set: { adaptiveKl: '0.016' } },
  // An uneventful rollout should move the policy little.
  'no-running-variance': {
    tasks: ['Insurance', 'Machine', 'Unicycle'],
    patch: [`${PPO}/advantages.ts`, 'Math.max(own, adaptation.runningVariance(own))', 'own'],
  },
  // Immediate rewards need only a short trace.
  'no-adaptive-lambda': { tasks: ['Dispatch', 'Signals', 'Bins', 'Arm'], set: { adaptiveLambda: 'false' } },
  // Independent noise hardly moves a body.
  'no-correlated-noise': { tasks: ['MountainCar', 'Unicycle', 'Pendulum'], set: { noiseCorrelation: '0' } },
  // The noise of many actions adds up.
  'no-narrow-start': { tasks: ['Unicycle', 'Arm', 'Lamps'], set: { logStdInit: '0' } },
  // An action that costs at once would die out before it pays.
  'no-log-barrier': { tasks: ['Bins', 'Fleet', 'Machine'], set: { logBarrier: '0', explorationSteps: '0' } },
  // Bounds can be far wider than any good action.
  'no-reach': {
    tasks: ['Papers', 'Chain', 'WideDials'],
    patch: ['envs/rehearsal/reach.ts', 'TRUSTED_WIDTH = 8', 'TRUSTED_WIDTH = Infinity'],
  },
  // The worth of the entropy bonus for images has not been measured.
  'no-entropy': { tasks: ['Board', 'Wave'], patch: [RECIPE, "actionSpace.kind === 'box' || ofPictures", 'true || ofPictures'] },
  // Random actions do not reach a distant reward.
  'no-novelty': { tasks: ['Key', 'FarKey'], set: { noveltyBonus: '0' } },
  // A horizon of many episodes is mostly a new critic's guess.
  'no-gamma-warmup': { tasks: ['Arm', 'Dispatch', 'Bins'], set: { gammaWarmupSteps: '0' } },
  // A short run needs many iterations.
  'no-sized-rollout': { tasks: ['Dials', 'Pendulum'], set: { rolloutLength: '256', batchSize: '1024' } },
  // A pattern means the same everywhere on a board.
  'no-grids': { tasks: ['Board'], patch: ['learn/defaults/shapes.ts', 'LEAST_SIDE = 4', 'LEAST_SIDE = Infinity'] },
  // Convolutions need other step sizes than dense layers.
  'no-image-rates': { tasks: ['Board', 'Wave'], patch: [RECIPE, 'pictureValues(situation)\n', 'null\n'] },
  // The critic's gradient would dominate the shared convolutions. This rule has not shown its worth alone.
  'no-shared-value': { tasks: ['Crowd'], set: { valueCoefficient: '0.5' } },
  // A slow policy has not learned when a risk is safe before its log-barrier fades. This rule has not shown its worth alone.
  'no-least-kl': { tasks: ['Crowd', 'CartPole'], set: { adaptiveKl: '0.016' } },
  // One image shows no motion.
  'no-frames': { tasks: ['Wave'], set: { frameStack: '1' } },
  // A policy could end costly episodes by crashing the environment.
  'no-fault-penalty': { tasks: ['Illegal'], patch: ['envs/contract/limits.ts', 'BROKEN_SHARE_OF_TASK = 0.1', 'BROKEN_SHARE_OF_TASK = 2'] },
  // A policy may only have learned to avoid penalties.
  'no-equal-rewards': { tasks: ['Cliff', 'Key'], patch: [`${PPO}/advantages.ts`, 'return hasNoGoal &&', 'return false &&'] },
  // Neighbouring integers have similar effects.
  'no-smoothing': { tasks: ['Amounts'], set: { smoothAmounts: 'false' } },
  // The weights of single rows get little evidence.
  'no-table-rates': {
    tasks: ['Dispatch24', 'Portfolio'],
    patch: [`${PPO}/policy-rate.ts`, 'FULL_RATE_ROWS = 2', 'FULL_RATE_ROWS = Infinity'],
  },
  // The lag hides the time of all-reduces, which a score does not show.
  'no-lag': { tasks: ['Lagged'], set: { policyLag: '0' } },

  // Errors in the common level of Q values would hide the gaps between actions. This has been shown only for SAC.
  'no-centred-values': { tasks: ['Lamps/sac', 'Pendulum/sac', 'Fishery/dqn', 'Fleet/dqn', 'Cliff/dqn'], set: { centreValues: 'false' } },
  // The cost of exploring would be charged to earlier actions.
  'no-greedy-returns': { tasks: ['Fishery/dqn', 'Fleet/dqn', 'Cliff/dqn'], set: { greedyReturns: 'false' } },

  // Peers would all correct the same error, and overshoot.
  'no-catching-up': { tasks: ['Dials/eight', 'Trading/eight'], patch: [DIVIDED, 'else this.#parts.update.takeArrivals()', ''] },
  // Within the usual clip range, the others' move would leave a rare action no room to gain.
  'no-widening': { tasks: ['Machine/eight', 'Fishery/eight'], patch: [DIVIDED, 'return 2 - this.fraction', 'return 1'] },
  // One fragment hides the worth of a stock.
  'no-replay': { tasks: ['Advertising/eight', 'Dials/eight'], patch: [DIVIDED, 'FRACTION = 0.6', 'FRACTION = 0'] },
  // A fragment's own mean advantage is the effect of its actions.
  'no-recent-mean': { tasks: ['Battery/eight', 'Late/eight'], patch: [`${PPO}/advantages.ts`, 'divided?.aroundRecentMean(sums) ??', ''] },
  // A fragment would be centred on its own rewards.
  'no-reweighting': { tasks: ['Advertising/eight'], patch: ['learn/learner-core.ts', 'of critic.normalisers)', 'of [])'] },
  // The swarm needs as many iterations as one learner.
  'no-division': { tasks: ['Dials/eight'], patch: [`${CHANGES}/limits.ts`, 'mostPeers: 64', 'mostPeers: 1'] },
  // The change of the critic's last layer is mostly PopArt's rescaling.
  'no-last-layer': { tasks: ['Pendulum/eight'], patch: [`${CHANGES}/blocks.ts`, 'usesPopArt && isCriticOutput(slice)', 'false'] },
  // A bounded lie still adds up.
  'no-exclusion': {
    tasks: ['Dials/sign-flip'],
    patch: [`${CHANGES}/guard.ts`, 'sender.isJudged ? this.judge(sender)', 'false ? this.judge(sender)'],
  },
  // The peers of a star hear each other only through its centre.
  'no-forwarding': { tasks: ['Dials/star'], patch: [`${CHANGES}/forwarding.ts`, 'network.forwardAtOnce === undefined', 'true'] },
}

/**
 * Every training statistic that a learner reports, with its meaning and unit. Names are Stable-Baselines3's if it has one, else CleanRL's
 * (`losses/...`); policy lag and sample age follow Sample Factory. The glossaries are generated from this table. An algorithm's definition
 * lists the statistics specific to it; all algorithms report the rest.
 */

export interface StatisticSpec {
  readonly meaning: string
  readonly unit: string
  /** CleanRL's name for the statistic. */
  readonly cleanRl?: string
}

export const STATISTICS: Readonly<Record<string, StatisticSpec>> = {
  'rollout/ep_rew_mean': {
    meaning:
      'mean raw return of the last 100 training episodes; random warm-up episodes are dropped at the first update; of apex: those of the third of its environments that explores least; of a game: games against its fixed opponent',
    unit: 'reward',
    cleanRl: 'charts/episodic_return',
  },
  'rollout/ep_len_mean': { meaning: 'mean length of those episodes', unit: 'steps', cleanRl: 'charts/episodic_length' },
  'rollout/success_rate': {
    meaning: 'share of successes among the last 100 training episodes, of those whose last info has is_success',
    unit: 'fraction',
  },
  'eval/mean_reward': { meaning: 'mean raw return of the latest evaluation, with greedy actions', unit: 'reward' },
  'eval/success_rate': { meaning: 'share of successes in the latest evaluation, by is_success', unit: 'fraction' },
  'rollout/exploration_rate': {
    meaning: 'mean epsilon over the environments: the share of random actions',
    unit: 'fraction',
    cleanRl: 'charts/epsilon',
  },
  'game/elo': {
    meaning: "in a game: Elo rating of the latest snapshot against this peer's earlier ones; the untrained network has 0",
    unit: 'points',
  },
  'game/exploitability': {
    meaning:
      'in KuhnPoker-v0: what a best response wins against the sampling policy, as the mean over both seats; exact, and 0 at an equilibrium',
    unit: 'reward',
  },
  'game/snapshot_share': {
    meaning: 'in a game: share of the training games that are played against an earlier snapshot, because it beat the latest one',
    unit: 'fraction',
  },
  'train/n_updates': { meaning: 'optimiser steps of this peer', unit: 'updates' },
  'train/skipped_updates': { meaning: 'updates left out because their loss or gradient was not finite', unit: 'updates' },
  'train/learning_rate': {
    meaning: 'current value of the schedule, times the factor for the number of peers',
    unit: '1',
    cleanRl: 'charts/learning_rate',
  },
  'train/gradient_norm': { meaning: 'Euclidean norm of the gradient before it is clipped', unit: '1' },
  'train/policy_loss': { meaning: 'policy-gradient loss', unit: '1', cleanRl: 'losses/policy_loss' },
  'train/policy_gradient_loss': { meaning: 'clipped surrogate loss', unit: '1', cleanRl: 'losses/policy_loss' },
  'train/value_loss': {
    meaning: 'mean squared error of the values, without its coefficient',
    unit: 'return^2',
    cleanRl: 'losses/value_loss',
  },
  'train/entropy_loss': {
    meaning: 'minus the mean entropy of the policy: rises towards 0 as it decides',
    unit: 'nats',
    cleanRl: 'losses/entropy (minus this)',
  },
  'train/explained_variance': {
    meaning: 'share of the variance of the value targets that the values explain: 1 is perfect, 0 as good as their mean, below 0 worse',
    unit: 'fraction',
    cleanRl: 'losses/explained_variance',
  },
  'train/actor_loss': {
    meaning: "entropy coefficient times log-probability, minus the smaller Q value, of the policy's actions",
    unit: 'return',
    cleanRl: 'losses/actor_loss',
  },
  'train/critic_loss': {
    meaning: 'half the mean squared errors of both critics together',
    unit: 'return^2',
    cleanRl: 'losses/qf_loss',
  },
  'train/ent_coef': {
    meaning: 'entropy coefficient (temperature)',
    unit: 'return',
    cleanRl: 'losses/alpha',
  },
  'train/std': { meaning: 'mean standard deviation of a continuous policy', unit: 'action' },
  'train/approx_kl': {
    meaning: 'estimated KL divergence between the behaviour policy and the current one; large when samples are stale',
    unit: 'nats',
    cleanRl: 'losses/approx_kl',
  },
  'train/clip_fraction': {
    meaning: 'share of samples whose ratio left the clip range',
    unit: 'fraction',
    cleanRl: 'losses/clipfrac',
  },
  'train/clip_range': { meaning: 'epsilon of the clipped surrogate, where its schedule stands, times the widening in a swarm', unit: '1' },
  'train/policy_learning_rate': { meaning: "the policy's learning rate, where adaptiveKl lowers it", unit: '1' },
  'train/gamma': { meaning: 'discount factor, which may rise during the run', unit: '1' },
  'train/gae_lambda': { meaning: 'lambda of the advantages, where PPO adapts', unit: '1' },
  'train/novelty_bonus': { meaning: 'weight of the bonus for first visits; 0 once rewards are no longer rare', unit: '1' },
  'train/epochs': {
    meaning: 'epochs over the last rollout, fewer where targetKl stopped them early',
    unit: 'epochs',
  },
  'train/loss': {
    meaning: 'of ppo the whole loss; of apex the loss of its errors, squared or Huber',
    unit: '1',
    cleanRl: 'losses/td_loss (DQN)',
  },
  'losses/q_values': {
    meaning:
      'mean Q value over the actions of the last batch, in normalised units where rewards are normalised; grows without bound where learning diverges',
    unit: 'return',
    cleanRl: 'losses/q_values',
  },
  'train/td_error': { meaning: 'mean absolute TD error of the last batch', unit: 'return' },
  'train/policy_lag': {
    meaning: 'how many updates old the policy was that gave a sample, mean of the last 100 rollouts',
    unit: 'updates',
  },
  'train/policy_lag_max': { meaning: 'the largest of those', unit: 'updates' },
  'train/foreign_rollouts': {
    meaning: "updates made from other peers' rollouts, where experience is shared",
    unit: 'updates',
  },
  'train/foreign_dropped': {
    meaning: "other peers' rollouts that waited too long and were dropped",
    unit: 'rollouts',
  },
  'train/dropped_rollouts': {
    meaning: 'rollouts dropped because they were older than maxPolicyLag',
    unit: 'rollouts',
  },
  'replay/size': { meaning: 'observations in the replay buffer', unit: 'observations' },
  'replay/foreign_size': {
    meaning: "other peers' transitions in the replay buffer, where experience is shared",
    unit: 'transitions',
  },
  'replay/foreign_share': {
    meaning: "other peers' part of the last batch, where experience is shared",
    unit: '1',
  },
  'replay/sample_age': {
    meaning: 'observations that came after a sample of the last batch, mean',
    unit: 'observations',
  },
  'actors/restarts': {
    meaning: 'crashes and hangs of actor threads, after each of which one was started again',
    unit: 'restarts',
  },
  'actors/skipped_updates': {
    meaning: 'the same as train/skipped_updates, of all threads, one by one',
    unit: 'updates',
  },
  'actors/waits': {
    meaning: 'times that the learner had no data and waited',
    unit: 'waits',
  },
  'environment/absurd_values': {
    meaning: 'rewards and observations that were replaced because they lay far outside all others; absent while there were none',
    unit: 'values',
  },
  'environment/restarts': {
    meaning: 'faults after which an environment, or its worker process or thread, was replaced; absent while none did',
    unit: 'restarts',
  },
}

/**
 * Every small chart that the page can show, the most important first. Titles and captions make sense alone; `key` is the name in TensorBoard and CSV
 * files, which is Stable-Baselines3's where it has one.
 */

/** @typedef {import('../history.ts').Point} Point */
/** What a line shows at a point, given the one before. @typedef {(point: Point, before: Point | undefined) => number | null | undefined} Of */
/**
 * @typedef {Pick<import('./plot.js').Question, 'title' | 'scale'> & { about: string, key?: string, lines: readonly { name: string, of: Of }[] }} Panel
 */

export const SUCCESS_RATE = 'rollout/success_rate'
export const EVALUATION = 'eval/mean_reward'
const INFO = 'info/'

/** @param {string} key @param {string} title @param {string} about @param {Panel['scale']} [scale] @returns {Panel} */
function statistic(key, title, about, scale = 'linear') {
  // Until their first update, learners report 0 for what an update measures.
  const ofUpdates = key.startsWith('train/') || key.startsWith('losses/')
  /** @type {Of} */
  const of = ({ statistics }) => (ofUpdates && statistics['train/n_updates'] === 0 ? null : statistics[key])
  return { key, title, about, scale, lines: [{ name: '', of }] }
}

/** Of this peer. No algorithm reports all of them. */
export const TRAINING = [
  statistic(EVALUATION, 'Evaluation', 'Mean return with greedy actions, in the environment as it was given.'),
  statistic('game/exploitability', 'Exploitability', 'What a best response wins against the policy; 0 at an equilibrium.'),
  statistic('game/elo', 'Elo rating', "Against this peer's earlier snapshots; the untrained network has 0."),
  statistic('rollout/ep_len_mean', 'Episode length', 'Steps per episode, mean of the last 100 training episodes.'),
  statistic('train/approx_kl', 'Approximate KL divergence', 'How far the policy has moved from the one that collected the samples.'),
  statistic(
    'train/explained_variance',
    'Explained variance',
    'How well values predict returns: 1 is perfect, 0 no better than a constant.',
    'explained',
  ),
  statistic('losses/q_values', 'Mean Q value', 'Over the last batch; it grows without bound if learning diverges.'),
  statistic('train/td_error', 'TD error', 'Mean absolute error of the Q values in the last batch.'),
  statistic('rollout/exploration_rate', 'Exploration rate', 'Share of random actions (epsilon), mean over the environments.'),
  statistic('train/ent_coef', 'Entropy coefficient', 'Weight of the entropy bonus; the lower, the less the policy explores.'),
  statistic('train/critic_loss', 'Critic loss', 'Half the mean squared error of both Q networks together.'),
  statistic('train/actor_loss', 'Actor loss', "Minus the Q value and entropy bonus of the policy's actions."),
  statistic('train/entropy_loss', 'Entropy loss', "Minus the policy's entropy; it rises as the policy becomes more certain."),
  statistic('train/clip_fraction', 'Clip fraction', 'Share of samples whose probability ratio left the clip range.'),
  statistic('train/value_loss', 'Value loss', 'Mean squared error of the value function.'),
  statistic('train/policy_gradient_loss', 'Policy gradient loss', 'The clipped surrogate loss of the last update.'),
  statistic('train/policy_loss', 'Policy loss', 'The policy gradient loss of the last update.'),
  statistic('train/loss', 'Total loss', 'What the optimiser minimised in the last update.'),
  statistic('train/std', 'Action standard deviation', 'Exploration noise of continuous actions, mean over their dimensions.'),
  statistic('train/policy_lag', 'Policy lag', 'Updates made between collecting a sample and learning from it.'),
  statistic('replay/size', 'Replay buffer size', "Observations in this peer's replay buffer."),
  statistic('train/learning_rate', 'Learning rate', 'Value of the schedule, times the factor for the number of peers.'),
]

/** One for each metric from the environment's `info`, by name. @param {Point['statistics']} statistics */
export function infoPanels(statistics) {
  return Object.keys(statistics)
    .filter((key) => key.startsWith(INFO))
    .sort()
    .map((key) => statistic(key, key.slice(INFO.length), 'Value in the last info of an episode, mean of the last 100 episodes.'))
}

/** All zero, these show nothing: no traffic without peers, no staleness in a group. @type {readonly Panel[]} */
export const SWARM = [
  {
    key: 'time/steps_per_second',
    title: 'Steps per second',
    about: 'Environment steps of this peer.',
    scale: 'linear',
    lines: [{ name: '', of: (point) => point.stepsPerSecond }],
  },
  {
    key: 'swarm/consensus_distance',
    title: "Difference between peers' weights",
    about: "The consensus distance: how far the peers' weights lie apart, relative to their size. Not drawn while it is 0.",
    scale: 'log',
    lines: [{ name: '', of: (point) => point.consensusDistance }],
  },
  {
    key: 'swarm/staleness_updates',
    title: 'Staleness',
    about: 'Updates that a peer had made since the parameters that were averaged in.',
    scale: 'linear',
    lines: [{ name: '', of: (point) => point.staleness }],
  },
  {
    title: 'Network traffic',
    about: 'Bytes per second between this peer and the others.',
    scale: 'linear',
    lines: [
      { name: 'received', of: (point, before) => rate(point, before, 'bytesIn') },
      { name: 'sent', of: (point, before) => rate(point, before, 'bytesOut') },
    ],
  },
]

/** @param {Point} point @param {Point | undefined} before @param {'bytesIn' | 'bytesOut'} what */
function rate(point, before, what) {
  // A restart resets the counters.
  if (before === undefined || point.seconds <= before.seconds || point[what] < before[what]) return null
  return (point[what] - before[what]) / (point.seconds - before.seconds)
}

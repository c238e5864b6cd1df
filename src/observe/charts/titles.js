/** The title and caption of each quantity that the dashboard and the reports draw, the most important first. Each makes sense alone. */

/** @typedef {import('./chart.ts').Caption} Caption */
/** @typedef {import('../reports/run-record.ts').RecordedReturn} RecordedReturn */
/** A live or a recorded point. @typedef {Pick<RecordedReturn, 'seconds' | 'statistics'> & Partial<Omit<import('../reports/run-record.ts').RecordedPoint, 'statistics'>>} Point */
/** What a line shows at a point, given the one before. @typedef {(point: Point, before: Point | undefined) => number | null | undefined} Of */
/** A small chart, and where its values come from. @typedef {Caption & { lines: readonly { label: string, of: Of }[] }} Panel */

export const SUCCESS_RATE = 'rollout/success_rate'
export const EVALUATION = 'eval/mean_reward'
const INFO = 'info/'
const INFO_SUM = 'info_sum/'

/** The large charts. Each page writes their captions, because it draws other lines in them. */
export const LARGE = /** @type {const} */ ({
  returns: { title: 'Mean return', kind: 'return' },
  evaluation: { title: 'Evaluation return', kind: 'return' },
  success: { title: 'Success rate', kind: 'share' },
})

/** The headings above the small charts. A page may add whose values they are. */
export const HEADINGS = {
  training: 'Training',
  info: "Metrics from the environment's info",
  speed: 'Speed and averaging',
  values: 'Values of the candidates',
}

/** @param {string} key @param {string} title @param {string} about @param {Caption['kind']} [kind] @returns {Panel} */
export function statistic(key, title, about, kind) {
  // Until their first update, learners report 0 for what an update measures.
  const ofUpdates = key.startsWith('train/') || key.startsWith('losses/')
  /** @type {Of} */
  const of = ({ statistics }) => (ofUpdates && statistics?.['train/n_updates'] === 0 ? null : statistics?.[key])
  return { key, title, about, ...(kind && { kind }), lines: [{ label: '', of }] }
}

/** Of one peer. No algorithm reports all of them. */
export const TRAINING = [
  statistic(EVALUATION, LARGE.evaluation.title, 'Mean return with greedy actions, in the environment as it was given.', 'return'),
  statistic('game/exploitability', 'Exploitability', 'What a best response wins against the policy; 0 at an equilibrium.'),
  statistic('game/elo', 'Elo rating', "Against the peer's earlier snapshots; the untrained network has 0."),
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
  statistic('replay/size', 'Replay buffer size', "Observations in the peer's replay buffer."),
  statistic('train/learning_rate', 'Learning rate', 'Value of the schedule, times the factor for the number of peers.'),
]

/** One for each metric from the environment's `info`, by name, followed by one for its sum. @param {readonly string[]} keys */
export function infoPanels(keys) {
  return keys
    .filter((key) => key.startsWith(INFO))
    .sort()
    .map((key) => key.slice(INFO.length))
    .flatMap((name) => [
      statistic(INFO + name, name, 'Value in the last info of an episode, mean of the last 100 episodes.'),
      statistic(INFO_SUM + name, `${name} (sum)`, 'Sum over the steps of an episode, mean of the last 100 episodes.'),
    ])
    .filter(({ key = '' }) => keys.includes(key))
}

/** @type {Panel} */
export const STEPS_PER_SECOND = {
  key: 'time/steps_per_second',
  title: 'Steps per second',
  about: 'Environment steps of one peer.',
  lines: [{ label: '', of: (point) => point.stepsPerSecond }],
}

/** All zero, these show nothing: no traffic without peers, no staleness in a group. @type {readonly Panel[]} */
export const SPEED = [
  STEPS_PER_SECOND,
  {
    key: 'swarm/consensus_distance',
    title: "Difference between peers' weights",
    about: "The consensus distance: how far the peers' weights lie apart, relative to their size. Not drawn while it is 0.",
    log: true,
    lines: [{ label: '', of: (point) => point.consensusDistance || null }],
  },
  {
    key: 'swarm/staleness_updates',
    title: 'Staleness',
    about: 'Updates that a peer had made since the parameters that were averaged in.',
    lines: [{ label: '', of: (point) => point.staleness }],
  },
  {
    title: 'Network traffic',
    about: 'Bytes per second between one peer and the others.',
    lines: [
      { label: 'received', of: (point, before) => rate(point, before, 'bytesIn') },
      { label: 'sent', of: (point, before) => rate(point, before, 'bytesOut') },
    ],
  },
]

/** Only reports draw these. @type {readonly Panel[]} */
export const RECORDED = [
  {
    title: 'Difference to averaged weights',
    about: "How far the weights that were averaged in lay from the peer's own, relative to their size.",
    log: true,
    lines: [{ label: '', of: (point) => point.mixDistance || null }],
  },
  { title: 'Other peers', about: 'Those that are alive.', lines: [{ label: '', of: (point) => point.peers }] },
]

/** @param {Point} point @param {Point | undefined} before @param {'bytesIn' | 'bytesOut'} what */
function rate(point, before, what) {
  if (before === undefined || point.seconds <= before.seconds) return null
  const bytes = (point[what] ?? 0) - (before[what] ?? 0)
  // A restart resets the counters.
  return bytes < 0 ? null : bytes / (point.seconds - before.seconds)
}

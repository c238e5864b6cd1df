import { adamSpec } from '../../../engines/optimisers.ts'
import { actorCriticNetwork } from '../../networks/networks.ts'
import { type AlgorithmDefinition, presetsOf } from '../definition.ts'
import { CONVERSIONS, HYPERPARAMETERS, type Hyperparameters, SB3, SEARCH } from './hyperparameters.ts'
import presets from './presets.json' with { type: 'json' }

export const ppo: AlgorithmDefinition<Hyperparameters> = {
  id: 'ppo',
  about: 'Proximal policy optimisation: on-policy, several epochs of minibatches per rollout.',
  hyperparameters: HYPERPARAMETERS,
  conversions: CONVERSIONS,
  sb3: SB3,
  search: SEARCH,
  presets: presetsOf(presets),
  network: actorCriticNetwork,
  optimiser: adamSpec,
  actions: 'any',
  // PPO accepts `--share-experience all`, but its peers cooperate as they do without that flag.
  sharing: { pooled: true },
  // Peers that start from the same parameters make dissimilar updates.
  changes: 'differ',
  averagesGradients: true,
  games: true,
  recurrent: true,
  // Each peer's rollouts and minibatches can shrink as the swarm grows.
  shrinks: true,
  normalisation: 'running',
  // Levels of the relative distance between the peers' parameters: one to aim for, and one at which learning suffers. Measured with 8 peers
  // on CartPole, learning is unaffected up to 0.15, worse beyond 0.25 to 0.3, and no better than one peer from 0.7.
  consensus: { target: 0.15, danger: 0.5 },
  // A peer may run more environments than the manifest says. The peer then shortens `rolloutLength`, so that rollouts keep their size.
  widens: 'rollouts',
  statistics: [
    ...['train/loss', 'train/policy_gradient_loss', 'train/value_loss', 'train/entropy_loss', 'train/explained_variance', 'train/std'],
    ...['train/approx_kl', 'train/clip_fraction', 'train/clip_range', 'train/epochs'],
    ...['train/policy_learning_rate', 'train/gamma', 'train/gae_lambda', 'train/novelty_bonus'],
    ...['game/elo', 'game/exploitability', 'game/snapshot_share'],
  ],
  load: async () => (await import('./algorithm.ts')).PPO,
}

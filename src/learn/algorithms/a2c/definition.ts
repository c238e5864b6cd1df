import { optimiserSpec } from '../../../engines/optimisers.ts'
import { actorCriticNetwork } from '../../networks/networks.ts'
import { type AlgorithmDefinition, presetsOf } from '../definition.ts'
import { CONVERSIONS, HYPERPARAMETERS, type Hyperparameters, SB3, SEARCH } from './hyperparameters.ts'
import presets from './presets.json' with { type: 'json' }

export const a2c: AlgorithmDefinition<Hyperparameters> = {
  id: 'a2c',
  about: 'Advantage actor-critic: on-policy, one update per short rollout.',
  hyperparameters: HYPERPARAMETERS,
  conversions: CONVERSIONS,
  sb3: SB3,
  search: SEARCH,
  presets: presetsOf(presets),
  network: actorCriticNetwork,
  optimiser: optimiserSpec,
  actions: 'any',
  sharing: { pooled: true },
  changes: 'differ',
  averagesGradients: true,
  recurrent: true,
  normalisation: 'running',
  // Levels of the relative distance between the peers' parameters: one to aim for, and one at which learning suffers. Measured with 8 peers
  // on CartPole, A2C is about five times as sensitive to this distance as PPO.
  consensus: { target: 0.03, danger: 0.1 },
  widens: 'rollouts',
  statistics: ['train/policy_loss', 'train/value_loss', 'train/entropy_loss', 'train/explained_variance', 'train/std'],
  load: async () => (await import('./algorithm.ts')).A2C,
}

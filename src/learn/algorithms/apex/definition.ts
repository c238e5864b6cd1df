import { optimiserSpec } from '../../../engines/optimisers.ts'
import { ladder, scheduledEpsilon } from '../../maths/epsilon.ts'
import { duelingNetwork } from '../../networks/networks.ts'
import { type AlgorithmDefinition, presetsOf } from '../definition.ts'
import { CONVERSIONS, HYPERPARAMETERS, type Hyperparameters, SB3, SEARCH } from './hyperparameters.ts'
import presets from './presets.json' with { type: 'json' }

export const apex: AlgorithmDefinition<Hyperparameters> = {
  id: 'apex',
  aliases: ['dqn'],
  about: 'Ape-X (distributed DQN): off-policy, double dueling Q-learning with n-step returns and one epsilon per environment.',
  hyperparameters: HYPERPARAMETERS,
  conversions: CONVERSIONS,
  sb3: SB3,
  search: SEARCH,
  presets: presetsOf(presets),
  network: duelingNetwork,
  optimiser: optimiserSpec,
  actions: 'discrete',
  sharing: { sampled: 'replay', pooled: true, automatic: true },
  normalisation: 'deferred',
  normalisesWith: 'normaliseBatches',
  // Levels of the relative distance between the peers' parameters: one to aim for, and one at which learning suffers. They were not
  // measured for Ape-X, and are assumed to be the same as PPO's.
  consensus: { target: 0.15, danger: 0.5 },
  widens: 'replay',
  statistics: [
    ...['rollout/exploration_rate', 'train/loss', 'losses/q_values', 'train/td_error', 'actors/restarts', 'actors/waits'],
    ...['replay/size', 'replay/foreign_size', 'replay/foreign_share', 'replay/sample_age'],
  ],
  epsilon: (own, seed, steps, horizonSteps) => scheduledEpsilon(own, steps, horizonSteps) ?? ladder(1, seed, own)[0]!,
  load: async () => (await import('./algorithm.ts')).ApeX,
  loadActor: async () => (await import('./actor.ts')).act,
}

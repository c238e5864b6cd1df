import { optimiserSpec } from '../../../engines/optimisers.ts'
import { actorCriticNetwork } from '../../networks/networks.ts'
import { CONVERSIONS } from '../a2c/hyperparameters.ts'
import { type AlgorithmDefinition, presetsOf } from '../definition.ts'
import { HYPERPARAMETERS, type Hyperparameters } from './hyperparameters.ts'
import presets from './presets.json' with { type: 'json' }

export const impala: AlgorithmDefinition<Hyperparameters> = {
  id: 'impala',
  about: 'IMPALA: an actor-critic whose actors may lag behind the learner, corrected by V-trace.',
  hyperparameters: HYPERPARAMETERS,
  conversions: CONVERSIONS,
  presets: presetsOf(presets),
  network: actorCriticNetwork,
  optimiser: optimiserSpec,
  actions: 'any',
  sharing: { sampled: 'rollouts', pooled: true },
  changes: 'differ',
  recurrent: true,
  statistics: [
    ...['train/policy_loss', 'train/value_loss', 'train/entropy_loss', 'train/explained_variance', 'train/std', 'train/approx_kl'],
    ...['train/policy_lag', 'train/policy_lag_max', 'train/dropped_rollouts'],
    ...['train/foreign_rollouts', 'train/foreign_dropped', 'actors/restarts', 'actors/waits'],
  ],
  load: async () => (await import('./algorithm.ts')).Impala,
  loadActor: async () => (await import('./actor.ts')).act,
}

import { rmspropSpec } from '../../../engines/optimisers.ts'
import { actorCriticNetwork } from '../../networks/networks.ts'
import { CONVERSIONS } from '../a2c/hyperparameters.ts'
import { type AlgorithmDefinition, presetsOf } from '../definition.ts'
import { HYPERPARAMETERS, type Hyperparameters } from './hyperparameters.ts'
import presets from './presets.json' with { type: 'json' }

export const a3c: AlgorithmDefinition<Hyperparameters> = {
  id: 'a3c',
  about: 'Asynchronous advantage actor-critic: workers update shared parameters without a lock.',
  hyperparameters: HYPERPARAMETERS,
  // A3C always uses RMSprop, so the conversions that select an optimiser are left out.
  conversions: CONVERSIONS.filter(({ convert }) => convert === undefined),
  presets: presetsOf(presets),
  network: actorCriticNetwork,
  optimiser: rmspropSpec,
  actions: 'any',
  statistics: [
    'train/policy_loss',
    'train/value_loss',
    'train/entropy_loss',
    'train/explained_variance',
    'train/std',
    'train/policy_lag',
    'train/policy_lag_max',
    'actors/restarts',
    'actors/skipped_updates',
  ],
  load: async () => (await import('./algorithm.ts')).A3C,
  loadActor: async () => (await import('./threads.ts')).workFreely,
  updatesInActors: true,
}

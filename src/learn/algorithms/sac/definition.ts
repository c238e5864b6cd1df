import { adamSpec } from '../../../engines/optimisers.ts'
import { softActorCriticNetwork } from '../../networks/networks.ts'
import { type AlgorithmDefinition, presetsOf } from '../definition.ts'
import { CONVERSIONS, HYPERPARAMETERS, type Hyperparameters, SB3, SEARCH } from './hyperparameters.ts'
import presets from './presets.json' with { type: 'json' }

export const sac: AlgorithmDefinition<Hyperparameters> = {
  id: 'sac',
  about: 'Soft actor-critic: off-policy, with twin critics and a learned entropy coefficient.',
  hyperparameters: HYPERPARAMETERS,
  conversions: CONVERSIONS,
  sb3: SB3,
  search: SEARCH,
  presets: presetsOf(presets),
  classicIsGeneral: true,
  network: softActorCriticNetwork,
  optimiser: adamSpec,
  actions: 'bounded',
  sharing: { sampled: 'replay', pooled: true, automatic: true },
  changes: 'agree',
  needsWasm: true,
  // Rewards need no normalising by default, because the entropy coefficient adapts to their scale.
  normalisation: 'deferred',
  // Levels of the relative distance between the peers' parameters: one to aim for, and one at which learning suffers. They are assumed to
  // be the same as PPO's. 4 peers on Pendulum learn unaffected at a distance of 0.1.
  consensus: { target: 0.15, danger: 0.5 },
  widens: 'replay',
  statistics: [
    ...['train/actor_loss', 'train/critic_loss', 'train/ent_coef', 'train/entropy_loss', 'train/gamma'],
    ...['replay/size', 'replay/foreign_size', 'replay/foreign_share', 'replay/sample_age'],
  ],
  load: async () => (await import('./algorithm.ts')).SAC,
}

/** Derives the settings of one shard (a thread with some of the environments) from its peer's. A peer without shards is shard 0 of 1. */
import { FIRST_ENVIRONMENT } from '../../envs/contract/options/internal.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { findEnvironment } from '../../envs/registry.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { resolveHyperparameters } from '../hyperparameters.ts'
import { environmentsOf, type Layout } from '../sizes/sizes.ts'

/**
 * The returned settings have complete hyperparameters, in which `environments` counts only this shard's environments. `firstEnvironment` is
 * the index of the shard's first environment among the peer's. No two of the peer's environments get the same seed.
 */
export function shardSettings(
  ofPeer: LearnerSettings,
  layout: Layout,
  rank: number,
): { readonly settings: LearnerSettings; readonly firstEnvironment: number } {
  const { algorithm, environment, actorSeed } = ofPeer
  const first = environmentsOf(layout, rank)
  const environments = environmentsOf(layout, rank + 1) - first
  const isMarked = layout.shards > 1 && sourceOf(environment.id).inPython
  const settings = {
    ...ofPeer,
    algorithm: { ...algorithm, hyperparameters: { ...resolveHyperparameters(algorithm.id, algorithm.hyperparameters), environments } },
    environment: isMarked ? { ...environment, options: { ...environment.options, [FIRST_ENVIRONMENT]: first } } : environment,
    actorSeed: actorSeed + first * (findEnvironment(environment.id, environment.options).agents ?? 1),
  }
  return { settings, firstEnvironment: first }
}

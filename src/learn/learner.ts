/** Assembles a learner from its settings. The learner's behaviour is in learner-core.ts. */
import { GPU_ENGINE } from '../engines/capabilities.ts'
import { createEngine } from '../engines/create.ts'
import type { Engine } from '../engines/engine.ts'
import { takesTurns } from '../envs/registry.ts'
import type { Progress } from '../ports/learner.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import { algorithmNamed } from './algorithms/registry.ts'
import { UpdateStep } from './algorithms/update.ts'
import { type ActorThreads, NO_FAULTS } from './collect/actors.ts'
import { EnvironmentMaker } from './collect/environment-maker.ts'
import { outageOf, type StepWatch } from './collect/environments.ts'
import { Faults } from './faults.ts'
import { LearnerCore } from './learner-core.ts'
import { sizerOf } from './machine/run-sizes.ts'
import { Population } from './search/population.ts'
import type { ShardLink } from './shards/link.ts'
import { shardSettings } from './shards/settings.ts'
import { Shard } from './shards/shard.ts'
import { requireSharing } from './sharing-support.ts'
import type { StateFields } from './state.ts'

/**
 * Builds the environments, network and algorithm that the settings describe. Throws the errors of the registry and the engine,
 * `hyperparameter` and `network_mismatch`.
 *
 * - `engine` replaces the engine that the settings name.
 * - `threads` is needed if `settings.actors` is above 0.
 * - `watch` is notified of the environment steps in the learner's own thread.
 * - `before` has the faults counted in threads that this learner replaces.
 * - `link` is needed if the peer has several shards (shards/link.ts), and says which of them this learner is.
 */
export async function createLearner(
  ofPeer: LearnerSettings,
  engine?: Engine,
  threads?: ActorThreads,
  watch?: StepWatch,
  before: NonNullable<Progress['actors']> = NO_FAULTS,
  link?: ShardLink,
): Promise<LearnerCore> {
  const sizer = sizerOf(ofPeer)
  const { settings, firstEnvironment } = shardSettings(ofPeer, sizer.layout, link?.rank ?? 0)
  const { deterministic, backend, gpu } = settings
  const used =
    engine ?? (await createEngine(gpu ? GPU_ENGINE : settings.engine, { deterministic, backend, threads: settings.threads, gpu }))
  const faults = new Faults(before)
  const { tell, warn } = faults
  const outage = outageOf(settings, watch?.waiting)
  const game = takesTurns(settings.environment.id, settings.environment.options)
    ? (await import('./games/self-play.ts')).selfPlay(firstEnvironment)
    : null
  const maker = new EnvironmentMaker({ settings, firstEnvironment, sizer, rival: game?.rival, watch, tell, warn, outage })
  const { moments, environments } = maker
  const { id, hyperparameters } = settings.algorithm
  if (settings.experienceShare) requireSharing(id, hyperparameters, settings.experienceShare)
  const { load, optimiser } = algorithmNamed(id)
  const Chosen = await load()
  const algorithm = new Chosen({
    settings,
    engine: used,
    threads: settings.actors > 0 ? (threads ?? null) : null,
    makeEnvironments: (count) => maker.add(count),
    warn,
    overlap: {
      tempo: watch?.tempo,
      isParallel: settings.machine?.overlaps === true,
      needsMore: (): boolean => (link ? core.member!.assignment!.needsMore : core.needsMoreAfter(0)),
    },
    remaking: { least: sizer.leastEach, make: (count, close) => maker.replace(count, close) },
    sizer,
    makeUpdateStep: (network, parameters) => new UpdateStep(network, parameters, optimiser(hyperparameters), settings.algorithm),
  })
  const core = new LearnerCore(algorithm, used, settings, moments, faults, sizer)
  const { member } = core
  if (link && member) {
    const gameState = (fields: StateFields): void => game?.rival.state(fields, algorithm.network.parameterCount)
    member.shard = new Shard(link, { member, episodes: algorithm.episodes, faults, gameState }, settings.machine?.balances === true)
  }
  algorithm.episodes.isSelfPlay = game !== null
  if (link && link.rank > 0) return core
  const parts = { settings, core, algorithm, engine: used, environments, watch, tell, outage }
  core.selfPlay = game?.begin(parts) ?? null
  core.population = settings.search === undefined ? null : new Population(parts)
  return core
}

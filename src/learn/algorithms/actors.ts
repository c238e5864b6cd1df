/** Builds a learner's network together with its actors, which run in the learner's thread or in threads of their own. */
import type { EngineNetwork } from '../../engines/engine.ts'
import { seededRandom } from '../../util/random.ts'
import { type ActorJob, requireNoMoments, requireShared } from '../collect/actors.ts'
import { Collector } from '../collect/collector.ts'
import type { ExperienceSource } from '../collect/experience.ts'
import { InlineActors } from '../collect/inline-actors.ts'
import type { TrainingVector } from '../collect/lanes.ts'
import { type ActorPlan, ThreadedActors } from '../collect/threaded-actors.ts'
import type { AlgorithmContext } from './algorithm.ts'

interface Acting extends Pick<ActorJob, 'exploration'> {
  readonly environment: TrainingVector
  /** The rows of the learner's largest batch. */
  readonly rows: number
  /** The policy lag of actors in the learner's thread, in updates. If absent, they act on the live parameters. */
  readonly lag?: number
  /** Whether rollouts hold unnormalised observations and rewards, which lets actor threads be used with normalising wrappers. */
  readonly storesRaw?: boolean
}

export function createActors(
  { settings, engine, threads, warn }: AlgorithmContext,
  plan: ActorPlan,
  { environment, rows, lag, exploration, storesRaw }: Acting,
): { readonly network: EngineNetwork; readonly source: ExperienceSource } {
  const { count, moments } = environment
  const shape = plan.shape(environment)
  if (threads === null) {
    const network = engine.build(settings.network, Math.max(rows, count))
    const acting = { environment, network, random: seededRandom(settings.actorSeed, 'actions'), seed: settings.actorSeed }
    const collector = new Collector(acting, (options) => plan.policy(options, 0))
    return { network, source: new InlineActors(collector, shape, lag === undefined ? undefined : { lag, network }) }
  }
  // This instance was needed only for its spaces and wrappers. The threads create their own environments.
  environment.close()
  if (!storesRaw) requireNoMoments(moments)
  const shared = requireShared(engine)
  const network = shared.build(settings.network, rows)
  return { network, source: new ThreadedActors(threads, settings, shared.memory, network, shape, { exploration, moments, warn }) }
}

/**
 * A source of rollouts from actors in their own threads. Policies reach the actors through slots in the engine's memory. Rollouts come back
 * through one ring buffer per actor, and are taken oldest first. The threads start when the first policy is published, and each runs
 * `actOn`.
 */

import type { Arena } from '../../engines/engine.ts'
import type { WasmNetwork } from '../../engines/wasm/network.ts'
import type { WasmEngine } from '../../engines/wasm/wasm.ts'
import { drawSeed } from '../../envs/contract/seeds.ts'
import type { Warn } from '../../envs/contract/types.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { Progress } from '../../ports/learner.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { seededRandom } from '../../util/random.ts'
import { type ActorJob, type ActorLife, type ActorThreads, NO_FAULTS, type RunningActors } from './actors.ts'
import { Collector, type CollectorOptions, type RolloutPolicy } from './collector.ts'
import { livingEnvironments } from './environments.ts'
import type { Experience, ExperienceShape, ExperienceSource } from './experience.ts'
import { ARRIVALS, ExperienceRing, ringBytes, SHARED_WORDS } from './threads/experience-ring.ts'
import { PolicySlots, policySlotBuffer, policySlotCount } from './threads/policy-slots.ts'
import { mailboxBytes, StatisticsMailbox } from './threads/statistics-mailbox.ts'
import { waitWhile } from './threads/waiting.ts'

/** What a learner shares with its actors besides policies and rollouts. */
interface Shared extends Pick<ActorJob, 'exploration'> {
  /** The learner's normalisers, to which the actors' samples are added. */
  readonly moments: WrappedVector['moments']
  /** Receives reports of values from the actors' environments that are far outside their usual range. */
  readonly warn: Warn
}

/** The learner's side of the actor threads. */
export class ThreadedActors implements ExperienceSource {
  readonly #threads: ActorThreads
  readonly #job: ActorJob
  readonly #slots: PolicySlots
  readonly #rings: readonly ExperienceRing[]
  readonly #arrivals: Int32Array
  readonly #mailboxes: readonly StatisticsMailbox[]
  readonly #warn: Shared['warn']
  #running: RunningActors | null = null
  /** The ring of the rollout taken last. */
  #taken: ExperienceRing | null = null
  #waits = 0

  /** `network` must be allocated in `memory`. `shape` is the shape of one actor's rollouts. */
  constructor(
    threads: ActorThreads,
    settings: LearnerSettings,
    memory: WebAssembly.Memory,
    network: WasmNetwork,
    shape: ExperienceShape,
    { exploration, moments, warn }: Shared,
  ) {
    const actors = threads.count
    const arenas = Array.from({ length: policySlotCount(actors) }, () => network.allocate())
    const policies = policySlotBuffer(actors)
    const arrivals = new SharedArrayBuffer(SHARED_WORDS * Int32Array.BYTES_PER_ELEMENT)
    const rings = Array.from({ length: actors }, () => new SharedArrayBuffer(ringBytes(shape)))
    const mailboxes = rings.map(() => new SharedArrayBuffer(mailboxBytes(moments)))
    this.#mailboxes = mailboxes.map((buffer) => new StatisticsMailbox(buffer, moments))
    this.#warn = warn
    this.#threads = threads
    this.#slots = new PolicySlots(arenas, policies)
    this.#arrivals = new Int32Array(arrivals)
    this.#rings = rings.map((buffer, i) => new ExperienceRing(shape, i * shape.environments, buffer, this.#arrivals))
    this.#job = {
      settings,
      memory,
      addresses: arenas.map((arena) => network.address(arena)),
      buffers: [policies, arrivals, ...rings],
      exploration,
      mailboxes,
    }
  }

  get faults(): Progress['actors'] {
    return this.#running ?? NO_FAULTS
  }

  publish(parameters: Arena, version: number): void {
    this.#slots.publish(parameters, version)
    // Publish the statistics before the threads start, so that their first steps are normalised with the restored values.
    if (this.#running === null) this.#collectStatistics()
    this.#running ??= this.#threads.start(this.#job)
  }

  take(): Experience | null {
    this.#running?.supervise()
    const seen = Atomics.load(this.#arrivals, ARRIVALS)
    this.#taken = this.#oldest()
    if (this.#taken === null) {
      this.#waits++
      waitWhile(this.#arrivals, ARRIVALS, seen)
      this.#taken = this.#oldest()
    }
    this.#collectStatistics()
    return this.#taken?.peek() ?? null
  }

  release(): void {
    this.#taken?.release()
    this.#taken = null
  }

  describe(statistics: Record<string, number>): void {
    statistics['actors/restarts'] = this.#running?.restarts ?? 0
    statistics['actors/waits'] = this.#waits
  }

  /** Nothing is saved: rollouts in transit are lost with their threads. */
  state(): boolean {
    return false
  }

  stop(): void {
    this.#running?.stop()
  }

  #collectStatistics(): void {
    for (const mailbox of this.#mailboxes) mailbox.collect(this.#warn)
  }

  #oldest(): ExperienceRing | null {
    let found: ExperienceRing | null = null
    let least = 0
    for (const ring of this.#rings) {
      const number = ring.oldest
      // Arrival numbers wrap at 32 bits, so they are compared by their difference.
      if (number === null || (found !== null && ((number - least) | 0) > 0)) continue
      found = ring
      least = number
    }
    return found
  }
}

/**
 * Prepares one actor thread. Each call of the returned function collects on new environments until stopped, and passes on their errors. The
 * network is built only once.
 */
export function actOn(
  plan: ActorPlan,
  { settings, addresses, buffers, mailboxes }: ActorJob,
  engine: WasmEngine,
  life: ActorLife,
): () => void {
  const [policies, arrivals, ...rings] = buffers
  let network: WasmNetwork | null = null
  let begun = 0
  const warnings: Parameters<Warn>[] = []
  return () => {
    const environment = livingEnvironments(settings, plan.environments, life, (...finding) => warnings.push(finding))
    try {
      network ??= engine.build(settings.network, environment.count)
      const built = network
      const shape = plan.shape(environment)
      const slots = new PolicySlots(
        addresses.map((address) => built.attach(address)),
        policies!,
      )
      const ring = new ExperienceRing(shape, life.index * shape.environments, rings[life.index]!, new Int32Array(arrivals!))
      const key = ['actor', life.index, life.restarts, begun++] as const
      const random = seededRandom(settings.actorSeed, ...key)
      const seed = drawSeed(random)
      const collector = new Collector({ environment, network, random, seed }, (options) => plan.policy(options, life.index))
      const mailbox = new StatisticsMailbox(mailboxes![life.index]!, environment.moments)
      const deliver = () => mailbox.deliver(warnings)
      deliver()
      while (!life.stopped) step(collector, ring, slots, life, deliver)
    } finally {
      environment.close()
    }
  }
}

/** The algorithm-specific parts of an actor. */
export interface ActorPlan {
  readonly environments: number
  shape(environment: WrappedVector): ExperienceShape
  policy(options: CollectorOptions, index: number): RolloutPolicy
}

/** Collects one rollout. `deliver` sends the rollout's statistics before the learner can take the rollout itself. */
function step(collector: Collector, ring: ExperienceRing, slots: PolicySlots, life: ActorLife, deliver: () => void): void {
  life.rest(true)
  const experience = ring.next()
  if (experience === null) return
  const policy = slots.hold(life.index)
  if (policy === null) return
  life.rest(false)
  try {
    collector.collect(policy.arena, policy.version, experience)
  } finally {
    slots.release(life.index)
  }
  deliver()
  ring.commit()
}

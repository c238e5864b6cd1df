/**
 * Actors in the learner's own thread. A rollout is collected when `take` asks for it, or piece by piece in `keepUp` during the updates
 * before that. The actors use the live parameters, or those of `lag` updates ago, which reproduces the policy lag of actor threads
 * deterministically.
 */

import { type Arena, copyArena, type EngineNetwork } from '../../engines/engine.ts'
import { AHEAD_STEPS } from '../limits.ts'
import { arenaField, type StateFields } from '../state.ts'
import type { Collector } from './collector.ts'
import { Experience, type ExperienceShape, type ExperienceSource } from './experience.ts'

export class InlineActors implements ExperienceSource {
  readonly faults = null
  readonly #collector: Collector
  readonly #experience: Experience
  /** The network that allocated the copies in `#policies`. Null if `#policies` just holds the live parameters. */
  readonly #network: EngineNetwork | null
  /** A ring of the last `lag` + 1 policies, indexed by version modulo its length. */
  readonly #policies: Arena[]
  #first: number | null = null
  #version = 0

  constructor(collector: Collector, shape: ExperienceShape, lagging?: { readonly lag: number; readonly network: EngineNetwork }) {
    this.#collector = collector
    this.#experience = new Experience(shape)
    this.#network = lagging?.network ?? null
    this.#policies = lagging === undefined ? [] : Array.from({ length: lagging.lag + 1 }, () => lagging.network.allocate())
  }

  publish(parameters: Arena, version: number): void {
    this.#version = version
    if (this.#network === null) this.#policies[0] = parameters
    else {
      this.#first ??= version
      copyArena(this.#policy(version), parameters)
    }
  }

  take(): Experience | null {
    if (this.#policies.length === 0) return null
    const version = Math.max(this.#first ?? 0, this.#version - this.#policies.length + 1)
    this.#collector.collect(this.#policy(version), version, this.#experience, Math.floor(AHEAD_STEPS / this.#experience.steps.length))
    return this.#experience
  }

  keepUp(): void {
    const parameters = this.#policy(this.#version)
    if (parameters !== undefined && this.#collector.open(parameters, this.#version, this.#experience)) this.#collector.advance(false)
  }

  release(): void {}

  describe(): void {}

  state(fields: StateFields): boolean {
    // A state without this field was saved by a learner whose actors were threads.
    if (fields.restoring && !fields.has('random')) return false
    if (this.#network !== null) {
      for (const [i, policy] of this.#policies.entries()) arenaField(fields, `policy/${i}`, this.#network, policy)
      fields.numbers(
        'published',
        () => [this.#first ?? -1, this.#version],
        ([first, version]) => {
          this.#first = first === -1 ? null : first!
          this.#version = version!
        },
      )
    }
    return this.#collector.state(fields)
  }

  stop(): void {
    this.#collector.close()
  }

  #policy(version: number): Arena {
    return this.#policies[version % this.#policies.length]!
  }
}

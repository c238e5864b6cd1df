/** The open instances ("copies") of an evaluation, with the runner that steps them. */
import type { Engine } from '../../engines/engine.ts'
import type { EpisodeEnd } from '../../envs/contract/running-episodes.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import { EpisodeRunner } from './episode-runner.ts'
import type { PlayedVector } from './match.ts'

export class Copies {
  readonly runner: EpisodeRunner
  readonly count: number
  /** The rows of one copy. */
  readonly agents: number
  /** [rows] 1 while a row has no episode to play. */
  readonly idle: Uint8Array
  /** Whether the copies have been reset. */
  isUsed = false
  /** The end-of-episode handler of the evaluation in progress. */
  ended: EpisodeEnd | null = null

  /** Takes ownership of the environment. Throws as EpisodeRunner does. */
  constructor(environment: PlayedVector, network: NetworkSpec, engine: Engine) {
    this.runner = new EpisodeRunner(environment, network, engine, (...episode) => this.ended?.(...episode))
    this.agents = environment.team?.agents ?? 1
    this.count = environment.count / this.agents
    this.idle = new Uint8Array(environment.count)
    environment.ignore?.(this.idle)
    if (environment.match !== undefined) environment.match.idle = this.idle
  }

  isPlaying(copy: number): boolean {
    return this.idle[copy * this.agents] === 0
  }

  leave(copy: number): void {
    this.idle.fill(1, copy * this.agents, (copy + 1) * this.agents)
  }

  /** A hash of what `copy` observes now. */
  seen(copy: number): number {
    return this.runner.seen(copy * this.agents, this.agents)
  }

  /** The return and the steps so far of the episode in `copy`. */
  soFar(copy: number): { readonly value: number; readonly length: number } {
    const [{ running }, row] = [this.runner, copy * this.agents]
    return { value: running.returnOf(row, this.agents), length: running.lengths[row]! }
  }
}

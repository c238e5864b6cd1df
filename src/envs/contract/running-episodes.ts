/**
 * Accumulates the returns and lengths of the running episodes of a vector environment, for training, evaluation and checks alike. With
 * several agents, an episode belongs to their environment: its length counts the environment's steps, and its return is the mean over the
 * agents that took part. Nothing is allocated per step.
 */
import type { EpisodeInfo } from '../../ports/info.ts'
import { wasIdle } from './team-rows.ts'
import type { TeamStep } from './types.ts'

/** Called when an episode ends. `row` is the first row of that episode's environment. */
export type EpisodeEnd = (row: number, episodeReturn: number, length: number, info?: EpisodeInfo) => void

/** Returns the final info of the episode that the last step ended in `row`. */
export type FinalInfo = (row: number) => EpisodeInfo | undefined

export class RunningEpisodes {
  /** [rows] The return so far of each row's running episode. */
  readonly returns: Float64Array
  /** [rows] The steps so far of each row's running episode. */
  readonly lengths: Int32Array
  /**
   * [rows] The number of steps of the episode in which the agent was absent (had not entered yet, or had left) and got no reward. An agent
   * that missed every step took no part.
   */
  readonly missed: Int32Array
  readonly #ended: EpisodeEnd
  /** The number of rows per environment, as of the last step. */
  #agents = 1

  constructor(rows: number, ended: EpisodeEnd) {
    this.returns = new Float64Array(rows)
    this.lengths = new Int32Array(rows)
    this.missed = new Int32Array(rows)
    this.#ended = ended
  }

  /**
   * Records one step for `rewards.length` rows, starting at row `first`. `team` is given if the rows are agents that share environments.
   */
  add(rewards: Float32Array, terminated: Uint8Array, truncated: Uint8Array, team?: TeamStep, finalInfo?: FinalInfo, first = 0): void {
    const agents = team?.agents ?? 1
    this.#agents = agents
    for (let at = 0; at < rewards.length; at += agents) {
      if (wasIdle(team, at)) continue
      for (let i = at; i < at + agents; i++) {
        this.returns[first + i]! += rewards[i]!
        this.lengths[first + i]! += 1
        if (team?.absent[i] === 1 && rewards[i] === 0) this.missed[first + i]! += 1
      }
      if ((team?.over[at] ?? terminated[at]! | truncated[at]!) === 0) continue
      const row = first + at
      const episodeReturn = this.returnOf(row, agents)
      const length = this.lengths[row]!
      this.forget(row, agents)
      this.#ended(row, episodeReturn, length, finalInfo?.(at))
    }
  }

  /** The return so far in the environment whose `agents` rows begin at `first`. */
  returnOf(first: number, agents = 1): number {
    let sum = 0
    let players = 0
    for (let row = first; row < first + agents; row++) {
      sum += this.returns[row]!
      if (this.missed[row]! < this.lengths[row]!) players++
    }
    return sum / Math.max(1, players)
  }

  /** Calls `visit` for each running episode that has lasted `steps` steps or more, with its return so far. */
  eachFrom(steps: number, visit: EpisodeEnd): void {
    for (let row = 0; row < this.lengths.length; row += this.#agents)
      if (this.lengths[row]! >= steps) visit(row, this.returnOf(row, this.#agents), this.lengths[row]!)
  }

  /** Discards the running episodes of `count` rows starting at `first`; by default those of all rows. */
  forget(first = 0, count = this.returns.length): void {
    for (let row = first; row < first + count; row++) this.returns[row] = this.lengths[row] = this.missed[row] = 0
  }
}

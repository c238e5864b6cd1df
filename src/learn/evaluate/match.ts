/**
 * Plays a policy against an opponent in the rows of a game: tracks which player the policy is (its seat), makes the opponent's moves, and
 * converts rewards to the policy's side. In each row the policy changes seats after every game. The opponent sees unwrapped observations,
 * and has one random stream per row.
 */

import { allocateActions } from '../../envs/contract/buffers.ts'
import { hasFaultMark } from '../../envs/contract/infos/fault-mark.ts'
import { choicesOf, sizeOf } from '../../envs/contract/spaces.ts'
import type { Space, VectorBuffers, VectorEnvironment } from '../../envs/contract/types.ts'
import { findEnvironment } from '../../envs/registry.ts'
import { hashed } from '../../envs/rehearsal/repeats.ts'
import { unmendedParts, watchHoles } from '../../envs/wrappers/holes.ts'
import { changingObservations, overlay } from '../../envs/wrappers/layer.ts'
import { wrapFor } from '../../envs/wrappers/upgrade-images.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { Random } from '../../ports/random.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import type { Actions } from '../networks/heads/head.ts'
import type { EvaluatedVector } from './instances.ts'
import { type NamedOpponent, type OpponentChoice, opponentOf } from './opponents.ts'
import { Tracer } from './traces.ts'

/** The settings that define a policy's network and the environment in which it acts. */
export type Played = Pick<LearnerSettings, 'environment' | 'wrappers' | 'network'>

export interface PlayedVector extends WrappedVector, Pick<EvaluatedVector, 'rests' | 'faults' | 'sharesSeed'> {
  /** Each copy's place among the consecutive seeds of a reset, unless they are in order. */
  readonly seedPlaces?: readonly number[] | undefined
  /** Set for a game. */
  readonly match?: Match
  /** Set unless the environment is a game. */
  readonly tracer?: Tracer
  /** Whether the environment has a time limit, so that every episode ends. */
  hasTimeLimit?(): boolean
  /** Whether a fault of the environment ended the episode that the last step ended in `row`. */
  hasFailed?(row: number): boolean
}

/**
 * Wraps `inner` for playing a policy outside training, and takes ownership of it. A game gets `opponent`, by default the one named in the
 * settings. `disturbed` changes the policy's observations, but not the opponent's. Throws `opponent`.
 */
export function playedVector(
  { environment, wrappers, network }: Played,
  inner: EvaluatedVector,
  opponent?: OpponentChoice,
  disturbed = (seen: VectorEnvironment) => seen,
): PlayedVector {
  let isLimited: boolean | undefined
  const hasTimeLimit = () => (isLimited ??= limitsEpisodes(environment))
  const { rests, faults, sharesSeed } = inner
  const hadHoles = new Uint8Array(inner.count)
  const hasFailed = (row: number) => hadHoles[row] === 1 || hasFaultMark(inner.finalInfo?.(row))
  const own = { hasTimeLimit, rests, faults, sharesSeed, hasFailed }
  const ended = (row: number, finding: string | undefined): void => {
    hadHoles[row] = Number(finding !== undefined)
    if (finding !== undefined) faults?.tell(`The environment ${finding}.`)
  }
  const wrapped = (seen: VectorEnvironment) =>
    wrapFor(network.input, disturbed(watchHoles(unmendedParts(seen.observationSpace, wrappers), seen, { ended })), wrappers)
  try {
    const tracer = inner.movers === undefined && new Tracer(inner)
    if (tracer) return { ...wrapped(tracer.environment), tracer, ...own }
    const match = new Match(inner, opponentOf(environment, inner.actionSpace, opponent))
    return { ...wrapped(match.game), match, ...own }
  } catch (error) {
    inner.close()
    throw error
  }
}

function limitsEpisodes({ id, options }: Played['environment']): boolean {
  const { maxEpisodeSteps = findEnvironment(id, options).maxEpisodeSteps } = options
  return maxEpisodeSteps !== null
}

export class Match {
  /** The environment that the caller must wrap and step. It records the raw observations for the opponent. */
  readonly game: VectorEnvironment
  readonly opponent: NamedOpponent
  /** [rows] Which player the policy is. */
  readonly seats: Uint8Array
  /** [rows] A hash of the seat, positions and moves of the game that ended last. */
  readonly ended: Int32Array
  /** [rows] 1 for rows that are no longer read. The opponent does not move in those. */
  idle: Uint8Array | null = null
  readonly #running: Int32Array
  readonly #observations: Float32Array
  /** [rows] 1 where the policy made the last move, -1 where the opponent did. */
  readonly #signs: Int8Array
  readonly #rewards: Float32Array
  readonly #moves: Actions
  readonly #allAllowed: Uint8Array
  #streams: readonly Random[] = []

  constructor(inner: VectorEnvironment, opponent: NamedOpponent) {
    const { count, observationSpace, actionSpace } = inner
    this.opponent = opponent
    this.seats = new Uint8Array(count)
    this.ended = new Int32Array(count)
    this.#running = new Int32Array(count)
    this.#observations = new Float32Array(count * sizeOf(observationSpace))
    this.#signs = new Int8Array(count)
    this.#rewards = new Float32Array(count)
    this.#moves = allocateActions(actionSpace, count)
    this.#allAllowed = new Uint8Array(choicesOf(actionSpace)).fill(1)
    const keep = (observations: Float32Array) => this.#observations.set(observations)
    const unchanged = () => undefined
    this.game = overlay(inner, changingObservations(inner, unchanged, keep))
  }

  /** Call this with each reset of the game. The policy is player 0 in all rows until `seats` is written. */
  begin(seed: number): void {
    this.seats.fill(0)
    this.#running.fill(0)
    this.#streams = Array.from(this.seats, (_, row) => seededRandom(seed + row, 'opponent'))
  }

  isOpponents(row: number): boolean {
    return this.game.movers!.observations[row] !== this.seats[row]
  }

  /**
   * Call this before a step. In the rows where the opponent is to move, replaces the policy's `actions` with the opponent's moves, or with
   * those in `instead`. Throws `opponent` if the opponent throws or makes an illegal move.
   */
  reply(actions: Actions, instead: Actions | null): void {
    const width = sizeOf(this.game.actionSpace)
    for (let row = 0; row < this.seats.length; row++) {
      const isOpponents = this.isOpponents(row)
      this.#signs[row] = isOpponents ? -1 : 1
      if (!isOpponents || this.idle?.[row] === 1) continue
      if (instead === null) this.#moves.set(this.#ask(row), row * width)
      for (let i = row * width; i < (row + 1) * width; i++) actions[i] = (instead ?? this.#moves)[i]!
    }
    this.#hash(this.#observations)
    this.#hash(actions)
  }

  /** Call this after a step. Converts the movers' `rewards` to the policy's side, in an array that the next call overwrites. */
  settle(rewards: Float32Array, { terminated, truncated }: VectorBuffers): Float32Array {
    for (let row = 0; row < rewards.length; row++) {
      this.#rewards[row] = this.#signs[row]! * rewards[row]!
      if ((terminated[row]! | truncated[row]!) === 0) continue
      this.ended[row] = this.#running[row]! ^ this.seats[row]!
      this.#running[row] = 0
      this.seats[row]! ^= 1
    }
    return this.#rewards
  }

  #ask(row: number): ArrayLike<number> {
    const { observationSpace, actionSpace, actionMasks } = this.game
    const of = <T extends Float32Array | Uint8Array>(values: T, size: number) => values.subarray(row * size, (row + 1) * size) as T
    const mask = actionMasks === undefined ? this.#allAllowed : of(actionMasks.observations, this.#allAllowed.length)
    let move: unknown
    try {
      move = this.opponent.act(of(this.#observations, sizeOf(observationSpace)), mask, this.#streams[row]!)
    } catch (error) {
      throw error instanceof GrapevineError ? error : this.#fault(`threw "${messageOf(error)}"`)
    }
    const values = typeof move === 'object' && move !== null ? Array.from(move as ArrayLike<unknown>) : [move]
    if (isAllowed(actionSpace, values, mask)) return values
    throw this.#fault(`chose ${String(move)}, which is not an action that is allowed there`)
  }

  #fault(what: string): GrapevineError {
    const { name } = this.opponent
    return new GrapevineError('opponent', 'local', `The opponent ${name} ${what}; correct it, or choose another one.`, { opponent: name })
  }

  /** Mixes `values` [rows, width] into the hashes of the running games. */
  #hash(values: Actions): void {
    const bits = new Int32Array(values.buffer, values.byteOffset, values.length)
    const width = bits.length / this.seats.length
    for (let row = 0; row < this.seats.length; row++) {
      this.#running[row] = hashed(this.#running[row]! + 1, bits, row * width, (row + 1) * width)
    }
  }
}

function isAllowed(space: Space, values: readonly unknown[], mask: Uint8Array): values is readonly number[] {
  if (values.length !== sizeOf(space) || !values.every(Number.isFinite)) return false
  let first = 0
  return (space.kind === 'discrete' ? [space.n] : space.kind === 'box' ? [] : space.choices).every((n, k) => {
    first += n
    return mask.subarray(first - n, first)[values[k] as number] === 1
  })
}

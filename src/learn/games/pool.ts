/**
 * Earlier snapshots of a policy, with their Elo ratings. The first is the untrained network, rated 0. A new snapshot plays each of the
 * others, one match per call so that the learner is never held up for long. If the new snapshot loses any match, it plays a rematch against
 * the clearest winner. If it loses the rematch too, the winner becomes the `rival`, which plays one side in some training games until the
 * next snapshot is rated. A full pool drops a snapshot where the snapshots are closest together in steps.
 */
import type { Evaluation } from '../evaluate/evaluation.ts'
import type { StateFields } from '../state.ts'
import { ratingFrom, scoreOf } from './elo.ts'
import { FIRST_SNAPSHOT_STEPS, LOST_BY_ERRORS, MAX_POOL_BYTES, MAX_SNAPSHOTS, RATED_SHARE, RATING_GAMES, REMATCH_GAMES } from './limits.ts'

interface Snapshot {
  readonly parameters: Float32Array
  /** This peer's steps when the snapshot was taken. */
  steps: number
  rating: number
  /** The newest snapshot's score against this one. */
  score: number
}

/** Plays `games` games of `parameters` against `snapshot`. */
export type PlayMatch = (parameters: Float32Array, snapshot: Float32Array, games: number) => Evaluation

const NONE = -1

export class Pool {
  /** Oldest first. */
  #snapshots: Snapshot[]
  readonly #most: number
  /** The matches that the newest snapshot has played so far, or NONE once it is rated. */
  #played = NONE
  /** The step count at which the next snapshot is taken. */
  #dueSteps = FIRST_SNAPSHOT_STEPS
  /** The rival's index in `#snapshots`, or NONE. */
  #rival = NONE

  constructor(initial: Float32Array) {
    this.#snapshots = [{ parameters: initial, steps: 0, rating: 0, score: 0 }]
    this.#most = Math.max(2, Math.min(MAX_SNAPSHOTS, Math.floor(MAX_POOL_BYTES / initial.byteLength)))
  }

  /** The rating of the newest rated snapshot. */
  get rating(): number {
    return this.#snapshots.at(this.#played === NONE ? -1 : -2)!.rating
  }

  /** The parameters of the snapshot that beat the newest rated one, or null if none did. */
  get rival(): Float32Array | null {
    return this.#snapshots[this.#rival]?.parameters ?? null
  }

  /** Plays one match if one is due at `steps`. `current` returns a copy of the current parameters. */
  advance(steps: number, current: () => Float32Array, play: PlayMatch): void {
    if (this.#played === NONE) {
      if (steps < this.#dueSteps) return
      this.#snapshots.push({ parameters: current(), steps, rating: 0, score: 0 })
      this.#dueSteps = steps
      this.#played = 0
    }
    const newest = this.#snapshots.at(-1)!
    const others = this.#snapshots.slice(0, -1)
    const against = ({ parameters }: Snapshot, games: number) => {
      const evaluation = play(newest.parameters, parameters, games)
      this.#dueSteps += evaluation.lengths.reduce((sum, length) => sum + length, 0) / RATED_SHARE
      return evaluation
    }
    const next = others[this.#played++]
    if (next !== undefined) {
      next.score = scoreOf(against(next, RATING_GAMES).returns)
      return
    }
    const strongest = others.reduce((found, other) => (other.score < found.score ? other : found))
    const isRival = strongest.score < 0.5 && isLost(against(strongest, REMATCH_GAMES))
    newest.rating = ratingFrom(others, RATING_GAMES)
    this.#played = NONE
    if (this.#snapshots.length > this.#most) this.#snapshots.splice(mostCrowded(this.#snapshots, isRival ? strongest : null), 1)
    this.#rival = isRival ? this.#snapshots.indexOf(strongest) : NONE
  }

  state(fields: StateFields): void {
    fields.numbers(
      'counters',
      () => [this.#snapshots.length, this.#played, this.#dueSteps, this.#rival],
      ([count, played, dueSteps, rival]) => {
        const [first] = this.#snapshots as [Snapshot]
        const length = Math.min(count!, this.#most + 1)
        this.#snapshots = Array.from({ length }, () => ({ ...first, parameters: first.parameters.slice() }))
        this.#played = played!
        this.#dueSteps = dueSteps!
        this.#rival = rival!
      },
    )
    for (const [i, snapshot] of this.#snapshots.entries()) {
      fields.array(`${i}/parameters`, snapshot.parameters)
      fields.numbers(
        `${i}/results`,
        () => [snapshot.steps, snapshot.rating, snapshot.score],
        ([steps, rating, score]) => Object.assign(snapshot, { steps, rating, score }),
      )
    }
  }
}

function isLost({ mean, deviation, returns }: Evaluation): boolean {
  return mean + (LOST_BY_ERRORS * deviation) / Math.sqrt(returns.length) < 0
}

/**
 * The index of the inner snapshot, other than `kept`, whose neighbours are closest in steps. 0 (the oldest) if there is no such snapshot.
 */
function mostCrowded(snapshots: readonly Snapshot[], kept: Snapshot | null): number {
  let [found, least] = [0, Number.POSITIVE_INFINITY]
  for (let i = 1; i < snapshots.length - 1; i++) {
    const gap = snapshots[i + 1]!.steps - snapshots[i - 1]!.steps
    if (gap < least && snapshots[i] !== kept) [found, least] = [i, gap]
  }
  return found
}

/**
 * Compares the returns of players (policies, or baselines such as random actions) on the same episodes. Episodes come in rounds, each of
 * which doubles their number, and a comparison ends with the first round that decides it. No player plays a round twice, however many
 * comparisons it is in.
 *
 *     const contest = new Contest(play, 10, clock)
 *     if (await contest.wins(holder, last, ({ nextMs }) => nextMs < 1_000)) keep(holder)
 */
import { certainGain } from '../../learn/evaluate/gain.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Outcome } from '../../ports/evaluator.ts'
import { sampleOf } from '../../util/statistics.ts'
import { CONTEST } from './limits.ts'
import { isGain } from './verdict.ts'

/** Plays the episodes of `round`, which must be the same for every player. Null stands for an episode that was not played. */
export type PlayRound<Player> = (player: Player, round: number, episodes: number) => Promise<readonly (Outcome | null)[]>

/**
 * The state of a comparison after a round, for its first player. `won` is a statistically significant lead, which further rounds can still
 * overturn by revealing a rare, large loss. `level` means equal results in every episode.
 */
export interface Standing {
  readonly state: 'won' | 'leads' | 'level' | 'trails'
  readonly rounds: number
  readonly episodes: number
  /** The expected time of the next round. */
  readonly nextMs: number
}

/** Whether a comparison may play another round. */
export type Patience = (standing: Standing) => boolean

export interface Round {
  readonly outcomes: readonly (Outcome | null)[]
  readonly ms: number
}

/** A round that `player` has played before this contest, on the same episodes. */
export type SavedRound<Player> = (player: Player, round: number, episodes: number) => Round | undefined

export class Contest<Player> {
  readonly #saved: SavedRound<Player>
  readonly #play: PlayRound<Player>
  readonly #firstEpisodes: number
  readonly #clock: Pick<Clock, 'now'>
  readonly #rounds = new Map<Player, Round[]>()

  /** `firstEpisodes` is the size of the first round. Players are used as Map keys, so pass the same object for the same player. */
  constructor(play: PlayRound<Player>, firstEpisodes: number, clock: Pick<Clock, 'now'>, saved: SavedRound<Player> = () => undefined) {
    this.#saved = saved
    this.#play = play
    this.#firstEpisodes = firstEpisodes
    this.#clock = clock
  }

  /** Enters a player that has already played the first round. */
  enter(player: Player, first: Round): void {
    this.#rounds.set(player, [first])
  }

  /** Whether `round` of `player` is known, and so takes no time. */
  knows(player: Player, round = 0): boolean {
    return (this.#rounds.get(player)?.length ?? 0) > round || this.#saved(player, round, this.#sizeOf(round)) !== undefined
  }

  /** The number of rounds that both players have played. */
  sharedRounds(a: Player, b: Player): number {
    return Math.min(this.#rounds.get(a)?.length ?? 0, this.#rounds.get(b)?.length ?? 0)
  }

  #sizeOf(round: number): number {
    return this.#firstEpisodes << Math.max(0, round - 1)
  }

  /** All episodes that `player` has played. */
  outcomesOf(player: Player): readonly Outcome[] {
    return (this.#rounds.get(player) ?? []).flatMap(({ outcomes }) => outcomes).filter(isScored)
  }

  /**
   * The mean return of all episodes that `player` has played. An episode that was stopped at the step limit counts with its return so far.
   */
  meanOf(player: Player): number {
    return sampleOf(this.outcomesOf(player).map(({ value }) => value)).mean
  }

  /** The combined results of the first `count` rounds of `player`. Rounds that are still missing are played first. */
  async played(player: Player, count = 1): Promise<Round> {
    const all = this.#rounds.get(player) ?? []
    this.#rounds.set(player, all)
    while (all.length < count) {
      const [beganAtMs, episodes] = [this.#clock.now(), this.#sizeOf(all.length)]
      const saved = this.#saved(player, all.length, episodes)
      all.push(saved ?? { outcomes: await this.#play(player, all.length, episodes), ms: this.#clock.now() - beganAtMs })
    }
    const rounds = all.slice(0, count)
    return { outcomes: rounds.flatMap(({ outcomes }) => outcomes), ms: rounds.reduce((sum, { ms }) => sum + ms, 0) }
  }

  /**
   * Whether the returns of `own` are significantly higher than those of `rival`. Plays further rounds as needed, while `mayGoOn` allows. If
   * the task `isEndless`, an episode that was stopped at the step limit counts as complete.
   */
  async wins(own: Player, rival: Player, mayGoOn: Patience, isEndless = false): Promise<boolean> {
    if (own === rival) return false
    for (let rounds = 1; ; rounds++) {
      const [ofOwn, ofRival] = [await this.played(own, rounds), await this.played(rival, rounds)]
      const gains = gainsOf(ofOwn, ofRival, isEndless)
      const [state, episodes] = [stateOf(gains), ofOwn.outcomes.length]
      if (gains.length === 0 || isGain(gainsOf(ofRival, ofOwn, isEndless))) return false
      const msOf = (player: Player, { ms }: Round): number => (this.knows(player, rounds) ? 0 : ms)
      const nextMs = msOf(own, ofOwn) + msOf(rival, ofRival)
      // CONTEST gives the most episodes for a comparison in each state.
      if (episodes >= CONTEST[state] || !mayGoOn({ state, rounds, episodes, nextMs })) return state === 'won'
    }
  }
}

function isScored(outcome: Outcome | null | undefined): outcome is Outcome {
  return outcome != null && Number.isFinite(outcome.value)
}

function stateOf(gains: readonly number[]): Standing['state'] {
  if (isGain(gains)) return 'won'
  if (gains.every((gain) => gain === 0)) return 'level'
  return sampleOf(gains).mean > 0 ? 'leads' : 'trails'
}

/** The certain gain of `own` over `rival` in each episode that both have played. */
function gainsOf(own: Round, rival: Round, isEndless: boolean): number[] {
  const counted = (outcome: Outcome): Outcome => (isEndless ? { ...outcome, isCut: false } : outcome)
  return own.outcomes.flatMap((ours, episode) => {
    const theirs = rival.outcomes[episode]
    return isScored(ours) && isScored(theirs) ? certainGain(counted(ours), counted(theirs)) : []
  })
}

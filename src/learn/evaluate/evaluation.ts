/** The result of an evaluation, as a pure function of its episodes. */

import { SUCCESS } from '../../envs/contract/infos/read.ts'
import { InfoTable } from '../../envs/contract/infos/table.ts'
import { Repeats } from '../../envs/rehearsal/repeats.ts'
import type { EvaluationWarning, Outcome } from '../../ports/evaluator.ts'
import type { InfoMetrics } from '../../ports/info.ts'
import type { PlayedEpisodes } from '../../ports/played-episodes.ts'
import { episodesNeeded, intervalOf, sampleOf } from '../../util/statistics.ts'
import { type GameResults, gameResults } from './results.ts'
import type { Episode } from './rounds.ts'
import { brokenWarning, countedOnceWarning, cutWarning, repeatsWarning, stuckWarning } from './warnings.ts'

export interface Evaluation extends InfoMetrics {
  /** The episodes that count, in the order of their seeds. */
  readonly episodes: readonly Episode[]
  /** Their raw returns, and their lengths in steps. */
  readonly returns: Float64Array
  readonly lengths: Int32Array
  /** An entry for each episode that was asked for, or null if it was not played or only repeated another. */
  readonly outcomes: readonly (Outcome | null)[]
  readonly mean: number
  /** The sample standard deviation of the returns, or 0 for a single episode. */
  readonly deviation: number
  /** Set for a game. */
  readonly games?: GameResults
  readonly warnings: readonly EvaluationWarning[]
  /** True if one copy played all episodes, with one seed. */
  readonly inOrder: boolean
  /** True if the copies repeat themselves or each other, so that the episodes are not independent and their number overstates the precision. */
  readonly areDependent: boolean
}

export interface Circumstances extends Pick<Evaluation, 'inOrder' | 'areDependent'> {
  readonly copies: number
  /** The episodes that were played and do not count, because they repeated another. */
  readonly repeats: number
  /** Whether broken episodes count as the worst one seen. */
  readonly isFloored: boolean
  /** The message of the environment's last fault. */
  readonly fault?: string | undefined
  /** The opponent's name, in a game. */
  readonly opponent?: string | undefined
}

export function evaluationOf(played: readonly (Episode | null)[], how: Circumstances): Evaluation {
  const asked = withFailures(played)
  const { copies, repeats, opponent, inOrder } = how
  const episodes = asked.filter((episode) => episode !== null)
  const { mean, std } = sampleOf(episodes.map(({ value }) => value))
  const infos = episodes.some(({ info }) => info !== undefined) ? new InfoTable(episodes.length) : null
  for (const [slot, { info }] of episodes.entries()) infos?.set(slot, info)
  const { cut = [], stuck = [], broken = [] } = Object.groupBy(episodes, ({ end }) => end)
  // Games count their distinct games instead.
  const repeating = opponent === undefined ? repeatingCopies(episodes, copies) : 0
  const returns = Float64Array.from(asked, (episode) => episode?.value ?? 0)
  const lengths = Int32Array.from(asked, (episode) => episode?.length ?? 0)
  return {
    ...{ episodes, mean, deviation: std, inOrder, areDependent: how.areDependent || repeating > 0 },
    returns: returns.filter((_, at) => asked[at] !== null),
    lengths: lengths.filter((_, at) => asked[at] !== null),
    outcomes: asked.map((episode) => episode && outcomeOf(episode)),
    ...infos?.means(),
    ...(opponent !== undefined && { games: gameResults(opponent, returns, lengths, new Set(episodes.map(({ game }) => game!))) }),
    warnings: [
      ...(cut.length > 0 ? [cutWarning(cut.length, episodes.length, asked.length - repeats, cut[0]!.length)] : []),
      ...(stuck.length > 0 ? [stuckWarning(stuck.length, episodes.length)] : []),
      ...(broken.length > 0 ? [brokenWarning(broken, episodes.length, how.isFloored, how.fault)] : []),
      ...(repeating > 0 ? [repeatsWarning(repeating, copies)] : []),
      ...(repeats > 0 || how.areDependent ? [countedOnceWarning(repeats, episodes.length + repeats)] : []),
    ],
  }
}

/** Where episodes report success, one that was cut or broken has had none. It has no last `info`, and would otherwise be left out. */
function withFailures(episodes: readonly (Episode | null)[]): readonly (Episode | null)[] {
  if (!episodes.some((episode) => episode?.info?.[SUCCESS] !== undefined)) return episodes
  return episodes.map((episode) => (episode && episode.end !== 'whole' ? { ...episode, info: { [SUCCESS]: 0 } } : episode))
}

export function playedEpisodes({ episodes, returns, lengths, mean, deviation: std, areDependent }: Evaluation): PlayedEpisodes {
  const endedAs = (...ends: Episode['end'][]) => episodes.flatMap(({ end }, at) => (ends.includes(end) ? at : []))
  return {
    ...{ returns: [...returns], lengths: [...lengths], seeds: episodes.map(({ seed }) => seed) },
    ...{ cut: endedAs('cut', 'stuck'), broken: endedAs('broken') },
    interval: intervalOf({ mean, std, count: returns.length }),
    tooFewEpisodes: areDependent || returns.length < episodesNeeded([...returns]),
  }
}

function outcomeOf({ value, length, end, info, trace }: Episode): Outcome {
  const success = info?.[SUCCESS]
  return {
    value,
    length,
    isCut: end === 'cut' || end === 'stuck',
    ...(end === 'stuck' && { isStuck: true }),
    ...(end === 'broken' && { isBroken: true }),
    ...(trace && { trace }),
    ...(success !== undefined && { success }),
  }
}

/**
 * The number of copies that repeat another copy's episodes. They are compared by their first observations alone, because sampled actions
 * make equal episodes end differently, and also with return and length, because some environments always start alike.
 */
function repeatingCopies(episodes: readonly Episode[], copies: number): number {
  const [starts, outcomes] = [new Repeats(copies), new Repeats(copies)]
  for (const { copy, start, value, length } of episodes) {
    starts.add(copy, String(start))
    outcomes.add(copy, `${start} ${value} ${length}`)
  }
  return Math.max(starts.copies, outcomes.copies)
}

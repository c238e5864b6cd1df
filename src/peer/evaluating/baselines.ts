/**
 * Judges whether a policy has learned, by comparing its returns with those of baselines on the same episodes. The baselines are random
 * actions and several constant actions, and the policy must beat them all. If its greedy actions fail to, its sampled actions may still
 * pass.
 *
 * A comparison (contest.ts) plays rounds of episodes until one side wins by a statistically significant margin. An episode is "cut" if the
 * evaluation stopped it at a step limit before it ended.
 */
import { boundOf } from '../../learn/collect/overdue.ts'
import type { Baseline, EvaluatorFacts, Outcome } from '../../ports/evaluator.ts'
import type { Bound } from '../../ports/info.ts'
import { type Sample, sampleOf } from '../../util/statistics.ts'
import type { Contest, Patience } from './contest.ts'
import { CONSTANTS, SURE_EPISODES } from './limits.ts'
import { beats } from './verdict.ts'

export interface Baselines {
  readonly random: Sample & Conduct
  /** The returns of the best constant action. `constants` is the number of constant actions that were tried. */
  readonly constant: Sample & Conduct
  readonly constants: number
  /** True if every possible constant action was tried. */
  readonly hasAllConstants: boolean
}

/** What a player's episodes did, apart from their returns. */
export interface Conduct {
  /** The mean length of the episodes, in steps. */
  readonly length?: number
  /** The mean of `is_success` over the `count` episodes that reported it. Absent if none did. */
  readonly success?: { readonly rate: number; readonly count: number }
}

/** Statistics of a policy's returns. `cut` counts the episodes that were stopped at the step limit, which enter with their return so far. */
export interface Score extends Sample, Conduct {
  readonly cut: number
  /** The number of episodes that a fault of the environment ended. Absent if there were none. */
  readonly broken?: number
  /** Set if at least half of the episodes were stuck in a loop. */
  readonly loops?: true
  /** Set if all those episodes were gaining, which makes the mean a lower bound, or all were losing. */
  readonly bound?: Bound
}

export interface Verdict {
  readonly greedy: Score
  /** The score with sampled actions if they do better than greedy ones, and otherwise null. */
  readonly sampled: Score | null
  /** True if only the sampled actions beat the baselines. */
  readonly needsSampling: boolean
  readonly baselines: Baselines | null
  /**
   * Whether the policy beats the baselines. Null if that is unknown: no baselines were played, the policy leads on too few episodes, or its
   * episodes were stopped at the step limit.
   */
  readonly learned: boolean | null
}

/** The constant actions that were played. `areAll` is true if no other is possible. */
export interface Constants {
  readonly tried: readonly Baseline[]
  readonly areAll: boolean
}

export function scoreOf(outcomes: readonly (Outcome | null)[]): Score {
  const played = outcomes.filter((outcome) => outcome !== null)
  const soFar = played.flatMap(({ isCut, value }) => (isCut ? value : []))
  // If no episode has ended or earned anything, their rewards may all be still to come.
  const isUnknown = played.every(({ isCut, value }) => isCut && value === 0)
  const bound = boundOf(soFar)
  const broken = played.filter(({ isBroken }) => isBroken).length
  return {
    ...sampleOf(isUnknown ? [] : played.map(({ value }) => value)),
    cut: soFar.length,
    ...(broken > 0 && { broken }),
    ...(played.length > 0 && 2 * played.filter(({ isStuck }) => isStuck).length >= played.length && { loops: true }),
    ...(bound && { bound }),
    ...conductOf(played),
  }
}

function conductOf(played: readonly Outcome[]): Conduct {
  const lengths = sampleOf(played.flatMap(({ length }) => length ?? []))
  const { mean: rate, count } = sampleOf(played.flatMap(({ success }) => success ?? []))
  return { ...(lengths.count > 0 && { length: lengths.mean }), ...(count > 0 && { success: { rate, count } }) }
}

/** The verdict on a policy that was compared with nothing. */
export function unjudged(greedy: Score): Verdict {
  return { greedy, sampled: null, needsSampling: false, baselines: null, learned: null }
}

/**
 * Judges a later policy against the baseline scores in an `earlier` verdict, without playing the baselines again. If the earlier policy had
 * learned, the later one counts as having learned too, unless a baseline is significantly better than its `outcomes`.
 */
export function carriedOver(earlier: Verdict | null, outcomes: readonly (Outcome | null)[]): Verdict {
  const [greedy, baselines] = [scoreOf(outcomes), earlier?.baselines ?? null]
  if (baselines === null) return unjudged(greedy)
  const mayWin = greedy.cut === 0 || greedy.bound === 'lower'
  const isWon = [baselines.random, baselines.constant].every((other) =>
    earlier!.learned ? !beats(other, greedy) : mayWin && beats(greedy, other),
  )
  return { ...unjudged(greedy), baselines, learned: isWon || (greedy.cut > 0 || isUnsure(greedy, baselines) ? null : false) }
}

/** Whether the policy's mean return leads the baselines, but over too few episodes to dismiss an insignificant lead as luck. */
function isUnsure(own: Sample, { random, constant }: Baselines): boolean {
  const isFew = Math.min(own.count, (random.mean > constant.mean ? random : constant).count) < SURE_EPISODES
  return isFew && own.mean >= Math.max(random.mean, constant.mean) && own.mean > Math.min(random.mean, constant.mean)
}

/** Plays the lowest, middle and highest constant action, and then the others if their first round fits into `cheapMs`. */
export async function tryConstants<Policy>(
  contest: Contest<Policy | Baseline>,
  facts: EvaluatorFacts,
  cheapMs: number,
): Promise<Constants> {
  const { few, grid } = constantsOf(facts)
  let eachMs = 0
  for (const action of few) eachMs += (await contest.played(action)).ms / few.length
  if (grid === null || !isGridCheap(grid, eachMs * grid.filter((action) => !contest.knows(action)).length, cheapMs))
    return { tried: few, areAll: false }
  for (const action of grid) await contest.played(action)
  return { tried: grid, areAll: facts.continuous === 0 && !facts.isMasked }
}

/** Whether all constant actions of `grid` are tried, if those that have not played yet need `neededMs`. */
export function isGridCheap(grid: readonly Baseline[], neededMs: number, cheapMs: number): boolean {
  return grid.length <= CONSTANTS.always || neededMs <= cheapMs
}

/**
 * A shortcut for obvious cases. Returns a positive verdict if `greedy` is significantly above the first round of every baseline, however
 * few episodes that round has, and otherwise null. A policy whose returns are all equal never qualifies, because they give no estimate of
 * the noise.
 */
export async function clearWin<Policy>(
  greedy: Score,
  contest: Contest<Policy | Baseline>,
  facts: EvaluatorFacts,
  cheapMs: number,
): Promise<Verdict | null> {
  if (greedy.cut > 0 || greedy.std === 0) return null
  const random = scoreOf((await contest.played('random')).outcomes)
  if (!beats(greedy, random)) return null
  const { tried, areAll } = await tryConstants(contest, facts, cheapMs)
  const scores = tried.map((action) => scoreOf(contest.outcomesOf(action))).sort((a, b) => b.mean - a.mean)
  const baselines = { random, constant: scores[0]!, constants: tried.length, hasAllConstants: areAll }
  return scores.every((score) => beats(greedy, score)) ? { ...unjudged(greedy), baselines, learned: true } : null
}

/**
 * Compares the policy `greedy` with all baselines, for as long as `mayGoOn` allows. `sampled` is the same policy with sampled actions, or
 * null if the policy cannot sample. `sampledMean` is a hint at its return, such as the training return.
 */
export async function judge<Policy>(
  contest: Contest<Policy | Baseline>,
  { greedy, sampled, sampledMean }: { readonly greedy: Policy; readonly sampled: Policy | null; readonly sampledMean?: number | null },
  { tried, areAll }: Constants,
  mayGoOn: Patience,
): Promise<Verdict> {
  const score = (player: Policy | Baseline): Score => scoreOf(contest.outcomesOf(player))
  const ranked = (players: readonly Baseline[]): Baseline[] => players.toSorted((a, b) => contest.meanOf(b) - contest.meanOf(a))
  const untilWon: Patience = (standing) => standing.state !== 'won' && mayGoOn(standing)
  const beatsAll = async (own: Policy): Promise<boolean> => {
    // Only the win over the strongest baseline is confirmed with further episodes, because a rare bad episode of the policy would overturn
    // that win first.
    for (const [rank, baseline] of ranked(['random', ...tried]).entries())
      if (!(await contest.wins(own, baseline, rank === 0 ? mayGoOn : untilWon))) return false
    return true
  }
  await contest.played('random')
  const isWon = await beatsAll(greedy)
  // Once greedy actions have won, sampled actions cannot change the verdict. They are then tried only if time is left, and get only the
  // small time budget for confirming a win.
  const whileLeading: Patience = (standing) => standing.state === 'leads' && mayGoOn(isWon ? { ...standing, state: 'won' } : standing)
  const { outcomes, ms } = await contest.played(greedy)
  // If the hint is below the greedy return, even the first round of sampled actions must fit into that small budget.
  const state = (sampledMean ?? Number.POSITIVE_INFINITY) < contest.meanOf(greedy) ? 'won' : 'trails'
  const triesSampled = !isWon || mayGoOn({ state, rounds: 0, episodes: outcomes.length, nextMs: ms })
  const samplesBetter = sampled !== null && triesSampled && (await contest.wins(sampled, greedy, whileLeading))
  const needsSampling = !isWon && sampled !== null && (samplesBetter || score(greedy).cut > 0) && (await beatsAll(sampled))
  const baselines = { random: score('random'), constant: score(ranked(tried)[0]!), constants: tried.length, hasAllConstants: areAll }
  if (baselines.random.count === 0 || baselines.constant.count === 0) return unjudged(score(greedy))
  // The verdict stays unknown if a cut episode, whose return so far is not negative, might still have ended well.
  const isOpen = isUnsure(score(greedy), baselines) || contest.outcomesOf(greedy).some(({ isCut, value }) => isCut && value >= 0)
  return {
    ...{ greedy: score(greedy), sampled: samplesBetter || needsSampling ? score(sampled!) : null, needsSampling, baselines },
    learned: isWon || needsSampling || (isOpen ? null : false),
  }
}

/** The lowest, middle and highest constant action, and the `grid` of all that are worth trying, which is null if they are too many. */
export function constantsOf(facts: EvaluatorFacts): { readonly few: readonly Baseline[]; readonly grid: readonly Baseline[] | null } {
  const grid = gridOf(facts)
  return { few: grid === null ? levelsOf(3) : [...new Set([grid[0]!, grid[grid.length >> 1]!, grid.at(-1)!])], grid }
}

/** Every combination of the discrete actions and of a few levels of the continuous ones, or null if there are too many. */
function gridOf({ choices, continuous }: EvaluatorFacts): readonly Baseline[] | null {
  const levels = levelsOf(continuous === 1 && choices.length === 0 ? CONSTANTS.levels : 3)
  // `choices` has the size of each discrete action component, and `continuous` counts the continuous ones.
  let grid: number[][] = [[]]
  for (const count of [...Array<null>(continuous).fill(null), ...choices]) {
    if (grid.length * (count ?? levels.length) > CONSTANTS.most) return null
    const positions = count === null ? levels : Array.from({ length: count }, (_, i) => (i + 0.5) / count)
    grid = grid.flatMap((action) => positions.map((position) => [...action, position]))
  }
  return grid
}

/** `count` evenly spaced positions in [0, 1), where 0 stands for an action's lower bound and 1 for its upper bound. */
function levelsOf(count: number): readonly number[] {
  return Array.from({ length: count }, (_, i) => Math.min(i / (count - 1), 1 - Number.EPSILON))
}

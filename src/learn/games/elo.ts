/** Elo ratings: a player who is d points ahead scores 1 / (1 + 10^(-d / 400)) on average, where a win is 1 and a draw is half of it. */
import { exp } from '../../util/maths.ts'

const POINTS_PER_NAT = 400 / Math.LN10

/** Beyond the others' ratings no result of a few thousand games reaches. */
const REACH_POINTS = 2_000
const BISECTIONS = 40

/**
 * The score from 0 to 1 of games with these returns. Where all stakes are equal it is the share of wins and half the draws; where they differ, as
 * in poker, a game counts by its stake, so that the score is above a half where the mean return is above 0.
 */
export function scoreOf(returns: Float64Array): number {
  const decided = returns.filter((value) => value !== 0)
  if (decided.length === 0) return 0.5
  const sum = decided.reduce((total, value) => total + value, 0)
  const stakes = decided.reduce((total, value) => total + Math.abs(value), 0)
  return 0.5 + (0.5 * (sum / stakes) * decided.length) / returns.length
}

/** The most likely rating of a player with these scores, each over `games` games. One more draw against each keeps it finite where all are won. */
export function ratingFrom(results: readonly { readonly rating: number; readonly score: number }[], games: number): number {
  const scored = results.reduce((sum, { score }) => sum + (score * games + 0.5) / (games + 1), 0)
  const ratings = results.map(({ rating }) => rating)
  let [low, high] = [Math.min(...ratings) - REACH_POINTS, Math.max(...ratings) + REACH_POINTS]
  for (let i = 0; i < BISECTIONS; i++) {
    const middle = (low + high) / 2
    const expected = ratings.reduce((sum, rating) => sum + 1 / (1 + exp((rating - middle) / POINTS_PER_NAT)), 0)
    if (expected < scored) low = middle
    else high = middle
  }
  return (low + high) / 2
}

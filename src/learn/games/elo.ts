/** Elo ratings: a player who is d points ahead scores 1 / (1 + 10^(-d / 400)) on average, where a win is 1 and a draw is 0.5. */
import { exp } from '../../util/maths.ts'

const POINTS_PER_NAT = 400 / Math.LN10

/** How far beyond the opponents' ratings the search looks. No result of a few thousand games implies a rating further away. */
const REACH_POINTS = 2_000
const BISECTIONS = 40

/**
 * The score, from 0 to 1, of games with these returns. With equal stakes it is the share of wins plus half the share of draws. With unequal
 * stakes, as in poker, games are weighted by their stakes, so the score exceeds 0.5 if the mean return is positive.
 */
export function scoreOf(returns: Float64Array): number {
  const decided = returns.filter((value) => value !== 0)
  if (decided.length === 0) return 0.5
  const sum = decided.reduce((total, value) => total + value, 0)
  const stakes = decided.reduce((total, value) => total + Math.abs(value), 0)
  return 0.5 + (0.5 * (sum / stakes) * decided.length) / returns.length
}

/**
 * The maximum-likelihood rating of a player with these scores, each from `games` games. One extra draw against each opponent keeps the
 * rating finite if all games were won.
 */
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

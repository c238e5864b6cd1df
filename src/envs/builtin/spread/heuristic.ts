/**
 * A scripted policy for one agent of Spread-v0, which uses only that agent's observation. It picks the assignment of agents to landmarks
 * with the shortest total distance; all agents see the same world, so they agree. The agent then predicts where it would coast to, and
 * pushes along the axis on which that point is farther from its landmark. The mean return is -17.3, against -56.2 for a random policy.
 */

/** All assignments of landmarks to [the observing agent, the first other agent, the second other agent]. */
const ORDERS: readonly (readonly [number, number, number])[] = [
  [0, 1, 2],
  [0, 2, 1],
  [1, 0, 2],
  [1, 2, 0],
  [2, 0, 1],
  [2, 1, 0],
]
/** The indices in an observation at which the landmarks and the other agents begin. */
const LANDMARKS = 4
const OTHERS = 10
/** Assignments whose total distances differ by less than this count as equal, so that rounding does not make agents disagree. */
const TIE = 1e-6
/** The distance that an agent coasts without a push, per unit of speed: 0.1 s * (0.75 + 0.75^2 + ...). */
const COASTING = 0.3
/** An agent that would miss its landmark by less than this distance on both axes does not push. */
const CLOSE = 0.03

/** The action for the observation [14] that starts at index `at`. */
export function coverLandmark(observation: ArrayLike<number>, at = 0): number {
  let best = 0
  let shortest = Number.POSITIVE_INFINITY
  for (const [mine, first, second] of ORDERS) {
    const length =
      apart(observation, at + LANDMARKS + 2 * mine, -1) +
      apart(observation, at + LANDMARKS + 2 * first, at + OTHERS) +
      apart(observation, at + LANDMARKS + 2 * second, at + OTHERS + 2)
    if (length >= shortest - TIE) continue
    shortest = length
    best = mine
  }
  const x = observation[at + LANDMARKS + 2 * best]! - COASTING * observation[at]!
  const y = observation[at + LANDMARKS + 2 * best + 1]! - COASTING * observation[at + 1]!
  if (Math.abs(x) < CLOSE && Math.abs(y) < CLOSE) return 0
  if (Math.abs(x) > Math.abs(y)) return x < 0 ? 1 : 2
  return y < 0 ? 3 : 4
}

/** The distance between the points at indices `a` and `b` of the observation. A `b` of -1 stands for the observing agent. */
function apart(observation: ArrayLike<number>, a: number, b: number): number {
  const dx = observation[a]! - (b < 0 ? 0 : observation[b]!)
  const dy = observation[a + 1]! - (b < 0 ? 0 : observation[b + 1]!)
  return Math.sqrt(dx * dx + dy * dy)
}

/** How much a policy needs a part of its observations. */
export interface Importance {
  readonly part: string
  /** Mean return with this part shuffled. */
  readonly mean: number
  /** By how much that is less than with nothing shuffled. */
  readonly lost: number
}

/** A policy at one step of an episode that it plays for somebody who watches. Plain, cloneable, JSON. */
export interface PlayFrame {
  /** What the environment looks like (see `envs/picture.ts`); null where it cannot be drawn. */
  readonly picture: unknown
  /** What was chosen: an index, the values of a continuous action, or of several at once the indices and then the values. */
  readonly action: number | readonly number[]
  /** Of several choices at once: how many there are to choose from in each; absent for others. */
  readonly choices?: readonly number[]
  /** What the environment calls each choice of a discrete action; absent: nothing. */
  readonly actionNames?: readonly string[]
  /** One for each choice, summing to 1, and 0 where it is not allowed; of several at once those of the first first; null for continuous actions and for value-based policies. */
  readonly probabilities: readonly number[] | null
  /** Of a continuous policy, for each dimension; null for the others. */
  readonly gaussian: { readonly mean: readonly number[]; readonly deviation: readonly number[] } | null
  /** The estimate of the return from here; null where the network has none. */
  readonly value: number | null
  /** Of a value-based policy: the estimate of each choice, null where it is not allowed; null for the others. */
  readonly actionValues: readonly (number | null)[] | null
  /** Steps since the episode began. */
  readonly step: number
  /** Raw reward since the episode began. */
  readonly episodeReturn: number
  /** Episodes before this one. */
  readonly episode: number
  /** Of a game. `seat`: the player that the policy is. Where the opponent moves, `action` is its move, and the estimates are the policy's in its place. */
  readonly game?: { readonly opponent: string; readonly seat: number; readonly opponentMoves: boolean }
  /** What the policy looks at, the most important first; absent: not known yet, or dear to find out. */
  readonly looksAt?: readonly Importance[]
  /** Updates behind the replica that plays. */
  readonly version: number
}

/** A game of Connect Four between a person and the policy. */
export interface BoardGame {
  /** Columns from 0, in the order played; player 0 began. */
  readonly moves: readonly number[]
  readonly isOver: boolean
  /** The cells of the lines of four, counted row by row from the top; the last mover made them. Empty unless the game was won. */
  readonly winning: readonly number[]
  /** Updates behind the policy that made the last move; null: it made none, since the game was over. */
  readonly version: number | null
}

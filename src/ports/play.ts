/** How much a policy depends on one part of its observations (permutation importance). */
export interface Importance {
  readonly part: string
  /** Mean return with this part shuffled. */
  readonly mean: number
  /** How much lower `mean` is than the mean return without shuffling. */
  readonly lost: number
}

/** One step of an episode that a policy plays for a viewer. It is plain JSON. */
export interface PlayFrame {
  /** A drawing of the environment (see `envs/contract/picture.ts`), or null if it cannot be drawn. */
  readonly picture: unknown
  /**
   * The chosen action: a discrete index, or the values of a continuous action. A composite action lists its discrete indices, then its
   * continuous values.
   */
  readonly action: number | readonly number[]
  /** For a composite action, the number of options in each discrete component. Absent for other actions. */
  readonly choices?: readonly number[]
  /** The environment's names for its discrete actions. Absent if it has none. */
  readonly actionNames?: readonly string[]
  /**
   * The probability of each discrete action, which is 0 if the action is masked. A composite action lists one distribution after another.
   * Null for continuous actions and value-based policies.
   */
  readonly probabilities: readonly number[] | null
  /** The action distribution of a continuous policy, per dimension. Null for other policies. */
  readonly gaussian: { readonly mean: readonly number[]; readonly deviation: readonly number[] } | null
  /** The value estimate of the current state, or null if the network has none. */
  readonly value: number | null
  /** For a value-based policy, the Q-value of each action, with null for a masked action. Null for other policies. */
  readonly actionValues: readonly (number | null)[] | null
  /** Steps since the episode began. */
  readonly step: number
  /** The sum of the unnormalised rewards since the episode began. */
  readonly episodeReturn: number
  /** Episodes before this one. */
  readonly episode: number
  /**
   * Set for a game. `seat` is the player that the policy controls. On the opponent's turn, `action` is the opponent's move, and the
   * estimates are what the policy would give in that position.
   */
  readonly game?: { readonly opponent: string; readonly seat: number; readonly opponentMoves: boolean }
  /**
   * The parts of the observation that the policy depends on, most important first. Absent if they are not known yet, or too expensive to
   * measure.
   */
  readonly looksAt?: readonly Importance[]
  /** The number of updates that produced the playing policy. */
  readonly version: number
}

/** A game of Connect Four between a person and the policy. */
export interface BoardGame {
  /** The columns played, numbered from 0, in order. Player 0 moved first. */
  readonly moves: readonly number[]
  readonly isOver: boolean
  /**
   * The cells of the winning lines, numbered row by row from the top. The last player to move is the winner. Empty unless the game was won.
   */
  readonly winning: readonly number[]
  /** The number of updates that produced the policy which made the last move. Null if the policy did not move because the game was over. */
  readonly version: number | null
}

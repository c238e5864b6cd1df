/** The six actions of MinAtar's games. */
export const NOOP = 0
export const LEFT = 1
export const UP = 2
export const RIGHT = 3
export const DOWN = 4
export const FIRE = 5
export const ALL_ACTIONS: readonly number[] = [NOOP, LEFT, UP, RIGHT, DOWN, FIRE]

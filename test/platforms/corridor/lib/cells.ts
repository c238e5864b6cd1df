export const CELLS = 7

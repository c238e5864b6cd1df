/** The number of agents of Spread-v0, known without loading it. */
export const AGENTS = 3

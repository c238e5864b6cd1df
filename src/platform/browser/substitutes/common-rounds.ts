/** A tab takes no part in rounds with a common start: it averages with the peers that do. */
export const commonRoundsOf = (): null => null

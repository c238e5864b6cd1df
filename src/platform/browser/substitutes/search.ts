/** A tab takes no part in a search: it refuses such a run. */
export const searchOf = (): null => null
export const populationOf = (): null => null

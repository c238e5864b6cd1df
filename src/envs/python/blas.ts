/**
 * Limits the threads of a Python worker's numerical libraries (OpenMP and BLAS). Each library starts one thread per core unless an
 * environment variable says otherwise.
 */

/** Each library's environment variable, with the other variables that the library reads if its own is not set. */
const FALLBACKS = {
  OMP_NUM_THREADS: [],
  OPENBLAS_NUM_THREADS: ['GOTO_NUM_THREADS', 'OMP_NUM_THREADS'],
  MKL_NUM_THREADS: ['OMP_NUM_THREADS'],
  VECLIB_MAXIMUM_THREADS: [],
}

/** The environment variables that limit each library to one thread. A library for which the user has chosen a number is left out. */
export function oneThreadEach(env: NodeJS.ProcessEnv): Record<string, string> {
  const unset = Object.entries(FALLBACKS).filter(([name, others]) => ![name, ...others].some((one) => env[one]))
  return Object.fromEntries(unset.map(([name]) => [name, '1']))
}

/** The most threads that any library uses once the variables from `oneThreadEach` are set. */
export function blasThreads(env: NodeJS.ProcessEnv): number {
  const names = Object.entries(FALLBACKS).flat(2)
  return Math.max(1, ...names.map((name) => Number.parseInt(env[name] ?? '', 10) || 1))
}

/** The threads of a Python worker's numerical libraries, each of which starts one for every core unless a variable says otherwise. */

/** Each library's variable, with the others that the library reads if its own is not set. */
const FALLBACKS = {
  OMP_NUM_THREADS: [],
  OPENBLAS_NUM_THREADS: ['GOTO_NUM_THREADS', 'OMP_NUM_THREADS'],
  MKL_NUM_THREADS: ['OMP_NUM_THREADS'],
  VECLIB_MAXIMUM_THREADS: [],
}

/** The variables that give one thread to each library for which the user has chosen no number. */
export function oneThreadEach(env: NodeJS.ProcessEnv): Record<string, string> {
  const unset = Object.entries(FALLBACKS).filter(([name, others]) => ![name, ...others].some((one) => env[one]))
  return Object.fromEntries(unset.map(([name]) => [name, '1']))
}

/** The most threads that a library has with `oneThreadEach`. */
export function blasThreads(env: NodeJS.ProcessEnv): number {
  const names = Object.entries(FALLBACKS).flat(2)
  return Math.max(1, ...names.map((name) => Number.parseInt(env[name] ?? '', 10) || 1))
}

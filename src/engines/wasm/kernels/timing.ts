/** Times the kernel builds. This uses the real clock, but the result only chooses between builds. */

/**
 * Calls each of `runs` `times` times, and returns each one's fastest time in milliseconds. The minimum ignores single pauses, and
 * interleaving the runs spreads background load evenly.
 */
export function fastestOfEach(times: number, runs: readonly (() => void)[]): readonly number[] {
  const fastest = runs.map(() => Number.POSITIVE_INFINITY)
  for (let round = 0; round < times; round++) {
    for (const [i, run] of runs.entries()) {
      const start = performance.now()
      run()
      fastest[i] = Math.min(fastest[i]!, performance.now() - start)
    }
  }
  return fastest
}

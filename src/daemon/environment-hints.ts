/** Prints each of training's hints about the environment once. */
import type { Learner } from '../ports/learner.ts'
import type { Running } from './running.ts'

/** The returned function ends the watch. */
export function watchEnvironmentHints(learner: Pick<Learner, 'onProgress'>, { warn }: Pick<Running, 'warn'>): () => void {
  const shown = new Set<string>()
  return learner.onProgress(({ hints = {}, actors }) => {
    for (const [code, finding] of Object.entries(hints)) {
      // An episode whose environment failed is truncated too, and has a warning of its own.
      const isExplained = code === 'truncations_vary' && (actors?.restarts ?? 0) > 0
      if (!shown.has(code) && !isExplained) warn(code, `The environment ${finding}`)
      shown.add(code)
    }
  })
}

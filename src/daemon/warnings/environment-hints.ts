/** Warns once about each problem with the environment's time limit or truncations that the learner notices during training. */
import type { Learner } from '../../ports/learner.ts'
import type { Running } from '../running.ts'

/** The returned function stops the watch. */
export function watchEnvironmentHints(learner: Pick<Learner, 'onProgress'>, { warn }: Pick<Running, 'warn'>): () => void {
  const shown = new Set<string>()
  return learner.onProgress(({ hints = {}, actors }) => {
    const isNew = (code: string): boolean => code in hints && !shown.has(code)
    if (isNew('time_limit_observed')) warn('time_limit_observed', `The environment ${hints.time_limit_observed}`)
    // An episode is also truncated when its environment fails. That has its own warning, so skip this warning after a restart.
    if (isNew('truncations_vary') && !actors?.restarts) warn('truncations_vary', `The environment ${hints.truncations_vary}`)
    for (const code of Object.keys(hints)) shown.add(code)
  })
}

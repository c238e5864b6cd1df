/** Changes a saved learner whose environments must not continue their episodes. */
import type { LearnerState } from '../ports/replica.ts'
import { savedCounters } from './state.ts'

/**
 * Changes a saved learner so that its environments begin new episodes and its random streams differ. Whatever led to a crash or a hang is
 * then not replayed. `life` counts the learner's restarts, and each value gives different streams. This relies on the field names
 * "environments" and "random" (see `environmentFields` and `randomField` in state.ts).
 */
export function withNewEpisodes(state: LearnerState, life: number): LearnerState {
  const entries = Object.entries(state).filter(([name]) => !name.endsWith('/environments'))
  return Object.fromEntries(
    entries.map(([name, array]) => {
      if (!name.endsWith('/random')) return [name, array]
      const words = Array.from({ length: array.length }, (_, i) => (array[i]! ^ (LIFE_STRIDE * life)) | 0)
      return [name, Float64Array.from(words)]
    }),
  )
}

/**
 * Changes a saved learner for an environment that has been edited. Its environments begin new episodes, and it forgets its last returns and
 * that it reached the threshold. Unless it `keepsReplay`, it also forgets its transitions. The field names are those of Episodes and
 * OffPolicy.
 */
export function afterEdit(state: LearnerState, keepsReplay: boolean): LearnerState {
  const isOutdated = (name: string) => name === 'episodes/infos' || (!keepsReplay && /^algorithm\/(replay|open)\//.test(name))
  const { steps, episodes } = savedCounters(state)
  const kept = Object.entries(withNewEpisodes(state, 0)).filter(([name]) => !isOutdated(name))
  return { ...Object.fromEntries(kept), 'episodes/counters': Float64Array.of(steps, episodes, 0, -1, 0) }
}

/** An odd, large multiplier, so that different values of `life` give unrelated random states. */
const LIFE_STRIDE = 0x9e3779b1

/** Saves and restores what the wrapper screenOutliers remembers. Its ranges are kept even if the environments cannot save their state. */
import type { Screen } from '../../envs/wrappers/layer.ts'
import { listField, type StateFields, startedField } from '../state.ts'

/**
 * Saves or restores the ranges of each lane. `saved` replaces the current ranges when saving. A lane that the saved learner did not have
 * gets the ranges of the first one. Empty ranges are those of a screen that has seen nothing.
 */
export function rangeFields(fields: StateFields, screens: readonly Screen[], saved?: readonly Uint8Array[]): void {
  if (fields.has('screen/ranges/0', 0)) return
  for (const [lane, screen] of screens.entries())
    fields.bytes(
      `screen/ranges/${fields.restoring && !fields.has(`screen/ranges/${lane}`) ? 0 : lane}`,
      () => saved?.[lane] ?? screen.saveRanges(),
      (bytes) => screen.restoreRanges(bytes),
    )
}

/** Saves or restores what the screen knows of the running episodes. Call this after `rangeFields`, and only if those episodes continue. */
export function excursionFields(fields: StateFields, screen: Screen): void {
  startedField(fields, 'screen/began', screen.began)
  for (const kind of ['rewards', 'observations'] as const)
    listField(
      fields,
      `screen/${kind}`,
      () => screen[kind].saveExcursions(),
      (numbers) => screen[kind].restoreExcursions(numbers),
    )
}

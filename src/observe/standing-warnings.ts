/**
 * The warnings that a peer keeps in its entry of the ledger for as long as their cause lasts. Only a code and a step count travel, so each
 * view words them here.
 */
import type { StandingWarning } from '../ports/ledger.ts'
import { count } from './format.ts'

interface Standing {
  /** A clause about the peer. */
  readonly text: string
  /** The event, or the code of the warning, that ends this warning. If absent, the warning stands until the peer is restarted. */
  readonly endsWith?: string
}

export const STANDING_WARNINGS: Readonly<Record<string, Standing>> = {
  disk_full: { text: 'its disk is full, so no checkpoint can be written; make room there', endsWith: 'checkpoint' },
  checkpoint_failed: { text: 'no checkpoint could be written; its log says why', endsWith: 'checkpoint' },
  folder_emptied: { text: 'its data folder was removed or emptied', endsWith: 'checkpoint' },
  environment_away: { text: 'it waits for its environment, which keeps failing', endsWith: 'environment_back' },
  environment_differs: { text: "its environment behaves differently from the run's; its log says where" },
}

/** A full disk is why checkpoints fail, so it is named alone. A code of a later version is named as it is. */
export function wordedWarnings(warnings: readonly StandingWarning[]): (StandingWarning & { readonly message: string })[] {
  const isFull = warnings.some(({ code }) => code === 'disk_full')
  return warnings
    .filter(({ code }) => !(isFull && code === 'checkpoint_failed'))
    .map(({ code, steps }) => {
      const text = Object.hasOwn(STANDING_WARNINGS, code) ? STANDING_WARNINGS[code]!.text : `it warns of ${code}`
      return { code, steps, message: `since its step ${count(steps)}, ${text}` }
    })
}

/**
 * What `--accept environment_differs` leaves behind. It covers only the difference that was found, so the data folder keeps the environment
 * as it then was: its files as an edit (wire/edit.ts), and its behaviour as a new sample. The creator's new sample replaces the run's. A
 * peer that has joined keeps the run's sample, and its own beside it.
 */

import { sourceOf } from '../../envs/identity/source.ts'
import { otherHashSeeds } from '../../envs/python/life/spawn-options.ts'
import type { RunSample } from '../../envs/rehearsal/sample/format.ts'
import { type PlayApart, recordSample } from '../../envs/rehearsal/sample/trials.ts'
import type { Storage } from '../../ports/storage.ts'
import { sha256Hex } from '../../util/sha256.ts'
import type { Edit, EditedFiles } from '../../wire/edit.ts'
import { type Comparing, compareWith } from './comparison.ts'
import type { SampledEnvironment } from './environment.ts'
import { storedSample } from './stored.ts'

/** Records how `environment` plays now. Resolves with null if it cannot be played. */
export async function currentSample(environment: SampledEnvironment, play: PlayApart): Promise<RunSample | null> {
  try {
    const recorded = await recordSample(play, sourceOf(environment.id).inPython ? otherHashSeeds(1) : [])
    return { ...recorded.play, listed: await environment.listed() }
  } catch {
    // Training makes its own instances, and reports what is wrong with them.
    return null
  }
}

/** Whether a peer that differs from the run's sample still plays as it did when its user accepted that. */
export async function isAsAccepted(storage: Storage, run: string, play: PlayApart, comparing: Comparing): Promise<boolean> {
  const accepted = await storedSample(storage, run, 'accepted')
  const comparison = accepted && (await compareWith(accepted, play, comparing))
  return comparison !== null && comparison.finding?.code !== 'environment_differs'
}

interface Change {
  readonly files: EditedFiles
  readonly playsDifferently: boolean
  readonly joined: boolean
}

/** The edit that follows `before`. Only the creator's edits count for the other peers. */
export function nextEdit(before: Edit | undefined, { files, playsDifferently, joined }: Change): Edit {
  const id = sha256Hex(new TextEncoder().encode(JSON.stringify([before?.id, files, joined]))).slice(0, 16)
  const behaviour = playsDifferently ? id : before?.behaviour
  return { ...files, id, number: (before?.number ?? 0) + (joined ? 0 : 1), ...(behaviour && { behaviour }) }
}

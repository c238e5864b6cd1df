/** Asks whether the run in a data folder may have a further instance, for commands that come after training. */
import { type Purpose, refusal } from '../../envs/host/grants.ts'
import { limitsOf } from '../../learn/instance-limits.ts'
import type { Checkpoint } from '../../store/checkpoint-file.ts'
import { decodeManifest } from '../../wire/manifest.ts'
import { notedFile } from '../files/noted.ts'

/** Why the run of `checkpoint`, in the data folder `folder`, gets no instance for `purpose`, or null if it does. */
export function refusalIn(folder: string, { manifestBytes }: Checkpoint, purpose: Purpose): string | null {
  const manifest = decodeManifest(manifestBytes)
  return manifest.program ? null : refusal(purpose, { ...limitsOf(manifest), sharedFile: notedFile(folder) ?? notedFile(folder, 'worker') })
}

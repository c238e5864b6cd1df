/**
 * Exports the parameters of a user's training loop as a safetensors file, with one float32 tensor per parameter under its name and shape.
 */

import { stat } from 'node:fs/promises'
import { basename, dirname, resolve } from 'node:path'
import { programSlices } from '../../../engines/layout/slices.ts'
import { checkpointAt, chosenCheckpoint, type WhichReplica } from '../../../policies/files/saved-policy.ts'
import type { Checkpoint } from '../../../store/checkpoint-file.ts'
import { sealTensors } from '../../../store/formats/sealed-tensors.ts'
import { decodeManifest, type ProgramManifest } from '../../../wire/manifest.ts'
import { readTensorFile } from '../bounded-file.ts'
import { folderStorage } from '../storage.ts'

const FORMAT = 'grapevine parameters 1'

export interface ExportedParameters {
  readonly task: string
  readonly from: string
  readonly version: number
  readonly returnMean: number | null
}

/**
 * `path` is a data folder or a checkpoint of a training loop's run. `digits` is a prefix of the run id, which selects a run in a folder.
 * Fails with `storage` if `out` cannot be written.
 */
export async function exportParameters(path: string, of: WhichReplica, out: string, digits = ''): Promise<ExportedParameters> {
  const { checkpoint, from } = await saved(path, of, digits)
  const { facts, manifestBytes, state } = checkpoint
  const { program } = decodeManifest(manifestBytes) as ProgramManifest
  const { run, version, steps, returnMean } = facts
  const tensors = Object.fromEntries(
    programSlices(program).map(({ name, shape, offset, length }) => [
      name,
      { shape, data: state.parameters!.slice(offset, offset + length) },
    ]),
  )
  const about = JSON.stringify({ task: program.task, run, version, steps, returnMean })
  const file = resolve(out)
  await folderStorage(dirname(file), dirname(file)).write(
    basename(file),
    sealTensors({ tensors, metadata: { format: FORMAT, parameters: about } }),
  )
  return { task: program.task, from, version, returnMean }
}

async function saved(path: string, of: WhichReplica, digits: string): Promise<{ readonly checkpoint: Checkpoint; readonly from: string }> {
  if ((await stat(path)).isDirectory()) return chosenCheckpoint(folderStorage(resolve(path)), path, of, digits)
  return { checkpoint: checkpointAt(path, await readTensorFile(path)), from: path }
}

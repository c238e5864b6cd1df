/**
 * Exports the parameters of a user's training loop as a safetensors file, with one float32 tensor per parameter under its name and shape.
 */

import { programSlices } from '../engines/layout/slices.ts'
import { readTensorFile } from '../platform/node/bounded-file.ts'
import { writeOutputs } from '../platform/node/output-file.ts'
import { sealTensors } from '../store/formats/sealed-tensors.ts'
import { decodeManifest, type ProgramManifest } from '../wire/manifest.ts'
import type { RunCheckpoint } from './run-checkpoints.ts'
import { checkpointAt } from './saved-policy.ts'

const FORMAT = 'grapevine parameters 1'

export interface ExportedParameters {
  readonly task: string
  readonly from: string
  readonly version: number
  readonly returnMean: number | null
}

/**
 * Writes the parameters to `out`. `source` is a checkpoint of a custom training loop's run, or the path of such a checkpoint. Fails with
 * `storage` if `out` cannot be written.
 */
export async function exportParameters(source: RunCheckpoint | string, out: string): Promise<ExportedParameters> {
  const { checkpoint, from } =
    typeof source === 'string' ? { checkpoint: checkpointAt(source, await readTensorFile(source)), from: source } : source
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
  await writeOutputs({ [out]: sealTensors({ tensors, metadata: { format: FORMAT, parameters: about } }) })
  return { task: program.task, from, version, returnMean }
}

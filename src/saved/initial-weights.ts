/**
 * Reads the source given to `--init-from`: a safetensors file from any program, or a Grapevine data folder or checkpoint. Tensors are keyed
 * by the names of the network's parameter slices. Normaliser statistics are read too, because the network would get differently scaled
 * inputs without them. The training environment is not needed.
 */

import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { layout } from '../engines/layout/layout.ts'
import { statedBounds } from '../envs/rehearsal/fit/bounds.ts'
import { trainedEnvironment } from '../envs/rehearsal/fit/spaces.ts'
import { continuousActions } from '../learn/defaults/inherited-units.ts'
import { normalisersOf } from '../learn/state.ts'
import { readTensorFile } from '../platform/node/bounded-file.ts'
import { folderStorage } from '../platform/node/storage.ts'
import { savedNormalisers, statisticsIn } from '../policies/saved-statistics.ts'
import type { NetworkSpec } from '../ports/model.ts'
import type { Architecture, InitialWeights } from '../ports/tensors.ts'
import type { Checkpoint } from '../store/checkpoint-file.ts'
import { decodeSafetensors } from '../store/formats/safetensors.ts'
import { CRITICS_PREFIX, isPolicy } from '../store/policy-file.ts'
import { flag } from '../util/advice.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { withEdit } from '../wire/edit.ts'
import { decodeManifest, requireOwn } from '../wire/manifest.ts'
import { meantRun } from './meant-run.ts'
import { type RunCheckpoint, runCheckpoints } from './run-checkpoints.ts'
import { checkpointAt, decodeExport, requireWhole } from './saved-policy.ts'

async function lastIn(folder: string): Promise<RunCheckpoint> {
  return (await runCheckpoints(folderStorage(resolve(folder)), folder)).last
}

/**
 * Reads the weights at `path`. For a data folder, `choose` picks the checkpoint. By default it picks the last, which is enough for a caller
 * that needs only the network's shape. Fails with `init_from`.
 */
export async function readInitialWeights(path: string, choose = lastIn, warn = (_: string): void => undefined): Promise<InitialWeights> {
  try {
    if ((await stat(path)).isDirectory()) {
      const meant = await meantRun({ path, run: '' }, (_, checkpoint) => flag('init-from', checkpoint), warn)
      return ofCheckpoint((await choose(meant.path)).checkpoint)
    }
    const bytes = await readTensorFile(path)
    const file = decodeSafetensors(bytes)
    if (file.metadata.format?.startsWith('grapevine checkpoint')) return ofCheckpoint(checkpointAt(path, bytes))
    if (!isPolicy(file)) return { tensors: file.tensors, normalisers: [] }
    requireWhole(bytes)
    const { facts } = decodeExport(bytes)
    const { network, wrappers } = facts
    return {
      tensors: Object.fromEntries(Object.entries(file.tensors).filter(([name]) => !name.startsWith(CRITICS_PREFIX))),
      normalisers: statisticsIn(facts.observe).length > 0 && facts.steps > 0 ? savedNormalisers(facts, facts.steps) : [],
      environment: facts.environment && trainedEnvironment(facts),
      ...(Array.isArray(wrappers) && { architecture: architectureOf(network, wrappers, facts.environment) }),
    }
  } catch (error) {
    const reason = messageOf(error).replace(/\.$/, '')
    throw new GrapevineError('init_from', 'local', `Cannot begin with the weights in ${path} (${flag('init-from')}): ${reason}.`, { path })
  }
}

function ofCheckpoint({ manifestBytes, state, facts }: Checkpoint): InitialWeights {
  const { network, wrappers, environment } = withEdit(requireOwn(decodeManifest(manifestBytes)), facts.edit)
  const parameters = state.parameters as Float32Array
  const { slices } = layout(network)
  const tensors = slices.map(({ name, shape, offset, length }) => [name, { shape, data: parameters.slice(offset, offset + length) }])
  return {
    tensors: Object.fromEntries(tensors),
    normalisers: normalisersOf(state),
    environment,
    architecture: architectureOf(network, wrappers, environment),
  }
}

function architectureOf(
  network: NetworkSpec,
  wrappers: Architecture['wrappers'],
  environment: InitialWeights['environment'],
): Architecture {
  const count = continuousActions(network)
  return { network, wrappers, ...(count > 0 && { actionBounds: statedBounds(environment?.spaces, count) }) }
}

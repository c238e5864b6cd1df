/**
 * What `--init-from` names: the tensors of a safetensors file of any program, or of a data folder or checkpoint of ours, by the names of its network's
 * slices, and what its normalisers know, without which its network would see other numbers.
 */

import { stat } from 'node:fs/promises'
import { layout } from '../learn/networks/layout.ts'
import type { InitialWeights } from '../ports/tensors.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { decodeSafetensors } from '../wire/safetensors.ts'
import { readTensorFile } from './bounded-file.ts'
import { loadSavedPolicy, requireWhole } from './saved-policy.ts'

/** `typed`: what a person said of the environment, where it is one in Python. Fails with `init_from`. */
export async function readInitialWeights(path: string, typed: Readonly<Record<string, unknown>>): Promise<InitialWeights> {
  try {
    if (!(await stat(path)).isDirectory()) {
      const bytes = await readTensorFile(path)
      const { tensors, metadata } = decodeSafetensors(bytes)
      if (metadata.format?.startsWith('grapevine policy')) requireWhole(bytes)
      if (!metadata.format?.startsWith('grapevine checkpoint')) return { tensors, normalisers: [] }
    }
    const { replica, normalisers } = await loadSavedPolicy(path, 'best', typed)
    const { network, parameters } = replica
    const { slices } = layout(network)
    const tensors = slices.map(({ name, shape, offset, length }) => [name, { shape, data: parameters.slice(offset, offset + length) }])
    return { tensors: Object.fromEntries(tensors), normalisers: normalisers ?? [] }
  } catch (error) {
    const reason = messageOf(error).replace(/\.$/, '')
    throw new GrapevineError('init_from', 'local', `Cannot begin with the weights in ${path} (--init-from): ${reason}.`, { path })
  }
}

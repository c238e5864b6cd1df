/**
 * Copies the results of one peer from its host into the launcher's data folder (store/hosts.ts). The results are its newest checkpoint, its
 * best policy and its run record (the data for reports). Nothing is written until all files have arrived and the checkpoints were checked,
 * so an interrupted fetch replaces nothing.
 */
import { savedCandidates } from '../../learn/search/saved.ts'
import type { Storage } from '../../ports/storage.ts'
import { candidateFields } from '../../store/candidate-policies.ts'
import { type Checkpoint, checkpointFile, decodeCheckpoint } from '../../store/checkpoint-file.ts'
import { sealTensors } from '../../store/formats/sealed-tensors.ts'
import { fetchedName } from '../../store/hosts.ts'
import { MAX_CHECKPOINT_BYTES } from '../../store/limits.ts'
import { actingState } from '../../store/swarm-policies.ts'
import { runId } from '../../wire/manifest.ts'
import type { Packed } from '../host/results.ts'
import type { Link } from '../ssh.ts'
import { inTime } from './in-time.ts'
import { CHUNK_MS, PACK_MS } from './limits.ts'

export async function fetchResults(
  link: Link,
  storage: Storage,
  run: string,
  { id, folder }: { id: string; folder: string },
): Promise<void> {
  const newest = await download(link, folder, 'newest')
  if (newest.length === 0) return
  const [best, record] = [await download(link, folder, 'best'), await download(link, folder, 'record')]
  const last = ofRun(newest, run)
  const chosen = best.length === 0 ? last : ofRun(best, run)
  const state = { ...actingState(chosen.state), ...candidateFields(savedCandidates(last.state)) }
  // A peer that diverged may still have a good best policy.
  if (isUsable(chosen)) await storage.write(fetchedName(run, id, 'policy'), sealTensors(checkpointFile({ ...chosen, state })))
  if (isUsable(last)) await storage.write(fetchedName(run, id, 'newest'), newest)
  if (record.length > 0) await storage.write(fetchedName(run, id, 'record'), record)
}

export async function fetchRecord(
  link: Link,
  storage: Storage,
  run: string,
  { id, folder }: { id: string; folder: string },
): Promise<void> {
  const record = await download(link, folder, 'record')
  if (record.length > 0) await storage.write(fetchedName(run, id, 'record'), record)
}

async function download(link: Link, folder: string, what: Packed): Promise<Uint8Array> {
  const size = await inTime(link.call('pack', folder, what), PACK_MS)
  if (size > MAX_CHECKPOINT_BYTES) throw new Error(`a file in ${folder} is too large`)
  const bytes = new Uint8Array(size)
  for (let offset = 0; offset < size;) {
    const chunk = Buffer.from(await inTime(link.call('chunk', offset), CHUNK_MS), 'base64')
    if (chunk.length === 0) throw new Error(`a file in ${folder} arrived incomplete`)
    bytes.set(chunk, offset)
    offset += chunk.length
  }
  return bytes
}

function ofRun(bytes: Uint8Array, run: string): Checkpoint {
  const checkpoint = decodeCheckpoint(bytes)
  if (!runId(checkpoint.manifestBytes).startsWith(run)) throw new Error('its checkpoint is of another run')
  return checkpoint
}

function isUsable({ state }: Checkpoint): boolean {
  return Object.values(actingState(state)).every((values) => values.every(Number.isFinite))
}

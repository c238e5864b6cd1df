/**
 * Reads the data folders of a host's peers, whether or not they are running: their state, checkpoints, run records (the data for reports)
 * and logs.
 */

import { open, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readOutcome } from '../../envs/host/notes.ts'
import { askDaemon } from '../../platform/node/control.ts'
import { ledgerOfFolder } from '../../platform/node/folder-ledger.ts'
import { rescueOf } from '../../platform/node/rescue.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { HostPeer } from '../../ports/hosts.ts'
import { checkpointFile } from '../../store/checkpoint-file.ts'
import { listCheckpoints, loadBest, loadCheckpoint } from '../../store/checkpoints.ts'
import { sealTensors } from '../../store/formats/sealed-tensors.ts'
import { ledgerText } from '../../wire/ledger/encoding.ts'
import { mergedHeld } from '../../wire/ledger/merge.ts'
import { CHUNK_BYTES } from '../limits.ts'
import { LOG_FILE, processIn, statusIn } from './process.ts'
import { lastRecorded, recordIn } from './recorded.ts'
import { savedFacts } from './steps.ts'

export type Packed = 'newest' | 'best' | 'record'

const FROZEN = 'its process exists but does not answer; check whether it is suspended, or its host is overloaded'

const REPLAY_FIELD = /(^|\/)replay\//

/** The peers in those folders of `parent` whose names begin with `prefix`. */
export async function peersIn(parent: string, prefix: string): Promise<HostPeer[]> {
  return Promise.all((await foldersIn(parent, prefix)).map(peerIn))
}

/** The merged ledgers of those peers. A running peer is asked for its ledger, because its disk may be full. */
export async function ledgerIn(parent: string, prefix: string, run: string): Promise<string> {
  const folders = await foldersIn(parent, prefix)
  return ledgerText(mergedHeld(await Promise.all(folders.map((folder) => ledgerOfFolder(folder, run)))))
}

async function foldersIn(parent: string, prefix: string): Promise<string[]> {
  const names = (await readdir(parent).catch(() => [])).filter((name) => name.startsWith(prefix))
  return names.sort((a, b) => a.length - b.length || (a < b ? -1 : 1)).map((name) => join(parent, name))
}

async function peerIn(folder: string): Promise<HostPeer> {
  const { isAlive, failure } = await processIn(folder)
  const answer = isAlive ? await statusIn(folder) : null
  const status = answer === 'frozen' || failure !== null ? await lastKnown(folder) : answer
  const { peer: id = null, steps = 0, returnMean = null } = status ?? (await savedFacts(folder)) ?? {}
  const settings = await readFile(join(folder, 'settings.json'), 'utf8')
    .then(JSON.parse)
    .catch(() => ({}))
  const { reason, exceptions, summary = status?.summary } = readOutcome(folder)
  const alive = id === null ? 'starting' : answer === 'frozen' ? 'frozen' : 'running'
  const state = isAlive ? alive : failure === null ? 'stopped' : 'failed'
  return {
    name: settings['peer-name'] ?? 'peer',
    folder,
    id,
    state,
    steps,
    returnMean,
    cause: state === 'frozen' ? FROZEN : isAlive ? null : (failure?.cause ?? reason),
    ...(failure?.code && { code: failure.code }),
    exceptions,
    ...(summary && { summary }),
  }
}

/** The latest saved steps, return and summary of a peer that does not answer and has not written a final checkpoint. */
async function lastKnown(
  folder: string,
): Promise<Partial<Pick<HostPeer, 'steps' | 'returnMean' | 'summary'>> & { peer: string | undefined }> {
  const [saved, { point, status }] = await Promise.all([savedFacts(folder), lastRecorded(folder)])
  const [latest] = [saved ?? [], point ?? [], status ?? []].flat().sort((a, b) => b.steps - a.steps)
  return { ...latest, peer: (saved ?? status)?.peer, summary: status?.summary }
}

/**
 * The bytes of one of the peer's result files, or an empty array if it has none. For `newest`, a running peer writes a checkpoint first.
 * Checkpoints are returned without their replay buffer. Throws `bad_checkpoint` if all checkpoints are damaged.
 */
export async function packed(folder: string, what: Packed): Promise<Uint8Array> {
  const [storage, nothing] = [folderStorage((await rescueOf(folder)) ?? folder), new Uint8Array()]
  if (what === 'record') return recordIn(folder)
  if (what === 'newest') await askDaemon(folder, 'checkpoint').catch(() => undefined)
  if ((await listCheckpoints(storage)).length === 0) return nothing
  const checkpoint = what === 'newest' ? await loadCheckpoint(storage, folder) : await loadBest(storage).catch(() => null)
  if (checkpoint === null) return nothing
  const state = Object.fromEntries(Object.entries(checkpoint.state).filter(([name]) => !REPLAY_FIELD.test(name)))
  return sealTensors(checkpointFile({ ...checkpoint, state }))
}

/**
 * A chunk of a peer's log from byte `from`, which counts from the end if negative. If the log has been truncated, reading restarts at 0.
 */
export async function logChunk(folder: string, from: number): Promise<{ start: number; size: number; base64: string }> {
  const file = await open(join(folder, LOG_FILE), 'r').catch(() => null)
  if (file === null) return { start: 0, size: 0, base64: '' }
  try {
    const { size } = await file.stat()
    const start = from < 0 ? Math.max(0, size + from) : from > size ? 0 : from
    const { buffer, bytesRead } = await file.read({ buffer: Buffer.alloc(Math.min(CHUNK_BYTES, size - start)), position: start })
    return { start, size, base64: buffer.toString('base64', 0, bytesRead) }
  } finally {
    await file.close()
  }
}

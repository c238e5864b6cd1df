/** Loads trained policies in Node: from an export, a checkpoint or a data folder. */

import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type RunRequest, runPolicy } from '../daemon/results/run-policy.ts'
import { usualPolicy } from '../daemon/results/usual-policy.ts'
import { fetchHosts } from '../launch/asking/folder-hosts.ts'
import { readTensorFile } from '../platform/node/bounded-file.ts'
import { kernelPass } from '../platform/node/kernel-pass.ts'
import { usersPolicy } from '../policies/forms/own-policy.ts'
import type { FormsChoice, PolicyOf } from '../policy.ts'
import type { PolicyFile } from '../ports/policy.ts'
import { readPolicy } from '../read-policy.ts'
import { meantRun } from '../saved/meant-run.ts'
import type { WhichReplica } from '../saved/saved-policy.ts'
import { keptExport } from '../session/train/kept-exports.ts'
import { isCheckpoint } from '../store/checkpoint-file.ts'
import { GrapevineError } from '../util/errors.ts'

/** Which weights to load from a data folder: the run's `best` (the default), its last (`self`), or the `mean` of the kept checkpoints. */
export interface ReplicaChoice {
  readonly of?: WhichReplica
}

interface RunOfFolder {
  /** The first digits of the id of a run in the data folder. By default it is the newest, unless only an earlier one has trained. */
  readonly run?: string
}

/**
 * Like `loadPolicy` of `grapevine-rl/policy`, but `source` may also be a checkpoint or a data folder. For these two sources, it can throw
 * `no_checkpoint` or `bad_checkpoint`, and `usage` if it is unclear which run of a folder is meant.
 */
export async function loadPolicy<Env = unknown>(
  source: string | URL | Uint8Array | ArrayBuffer,
  { of, forms, run = '' }: ReplicaChoice & RunOfFolder & FormsChoice = {},
): Promise<PolicyOf<Env>> {
  const given = pathOf(source)
  const acting = (file: PolicyFile) => usersPolicy<Env>(file, { forms }, kernelPass(file))
  if (given === null || !(await isSaved(given))) return acting(await readPolicy(source))
  const { path } = await meantRun({ path: given, run }, (digits) => `{ run: '${digits}' }`, warnOfChoice)
  try {
    return acting(await savedPolicy({ path, run }, of))
  } catch (error) {
    // A checkpoint does not store its environment's spaces, and this program may not have loaded that environment. In that case, use the
    // export that `train` left in the data folder.
    const isUnknown = error instanceof GrapevineError && (error.code === 'unknown_environment' || error.code === 'unnamed')
    const kept = isUnknown && of !== 'mean' && (await stat(path)).isDirectory() ? await keptExport(resolve(path), of === 'self', run) : null
    if (kept !== null) return acting(await readPolicy(kept))
    if (!isUnknown) throw error
    const { id = 'the environment' } = error.data
    const message = `${path} holds no spaces, and ${id} is not registered here; load a file that save, peer.export or \`grapevine export --env FILE\` wrote, or call registerEnv first.`
    throw new GrapevineError(error.code, error.fault, message, error.data)
  }
}

/**
 * Loads the policy of a whole run, including its peers on other machines. Warnings go to `request.warn` if that is given, and otherwise to
 * `process.emitWarning`.
 */
export function savedPolicy(
  request: Omit<RunRequest, 'warn' | 'fetchHosts'> & Partial<RunRequest>,
  of?: WhichReplica,
): ReturnType<typeof usualPolicy> {
  const asked = { fetchHosts, warn: warnOfChoice, ...request }
  return of === undefined ? usualPolicy(asked) : runPolicy(of, asked)
}

export function warnOfChoice(message: string): void {
  process.emitWarning(message, { code: 'policy_choice' })
}

function pathOf(source: unknown): string | null {
  if (typeof source !== 'string' && !(source instanceof URL)) return null
  const text = String(source)
  if (text.startsWith('file:')) return fileURLToPath(text)
  return /^https?:/.test(text) ? null : text
}

async function isSaved(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => null)
  return found !== null && (found.isDirectory() || isCheckpoint(await readTensorFile(path)))
}

/** The warning that a data folder also holds an earlier run, with a command or call that gets that run back. */

import { sourceOf } from '../../envs/identity/source.ts'
import type { Storage } from '../../ports/storage.ts'
import { resumeCommand } from '../../settings/machines/commands.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import type { Checkpoint } from '../../store/checkpoint-file.ts'
import { loadEvalEnvRecord } from '../../store/eval-env.ts'
import { digitsOf } from '../../store/numbered-files.ts'
import { caller, inTypeScript } from '../../util/advice.ts'
import { decodeManifest, taskOf } from '../../wire/manifest.ts'
import type { Run } from '../run/run.ts'

/** `stored` is the earlier run's checkpoint, and `begun` is the run that this peer has created or joined instead. */
export async function leftBehind(
  stored: Checkpoint,
  begun: Run,
  folder: string,
  settings: PeerSettings,
  storage: Storage,
): Promise<string> {
  const { run, steps } = stored.facts
  const manifest = decodeManifest(stored.manifestBytes)
  const id = manifest.environment?.id
  const held = `The data folder also holds run ${digitsOf(run)}, which trained ${taskOf(manifest)} for ${steps.toLocaleString('en-US')} steps here and is left as it is`
  // No command can name a class of the caller's program, and `train` continues only a folder's last run.
  if (caller() === 'train' && id !== undefined && sourceOf(id).joinFlag === '--env')
    return `${held}; to load its policy: ${loadingCall(folder, digitsOf(run))}`
  // A damaged record of the evaluation environment is ignored here. It is reported if the user resumes that run.
  const record = await loadEvalEnvRecord(storage, run).catch(() => null)
  const evaluated = { evalEnv: record?.module?.file ?? record?.id ?? undefined, evalEnvOptions: record?.options }
  // That run remembers its own key and allow-list, which this run's must not replace.
  const ownAccess = { swarmKey: null, allow: null, trust: false }
  const modules = id === begun.manifest.environment?.id ? settings.modules : []
  const command = resumeCommand({ ...settings, ...evaluated, ...ownAccess, modules }, folder, manifest, digitsOf(run))
  return `${held}; to resume that one instead: ${command}`
}

function loadingCall(folder: string, digits: string): string {
  const path = JSON.stringify(folder)
  return inTypeScript() ? `await loadPolicy(${path}, { run: "${digits}" })` : `grapevine.load_policy(${path}, run="${digits}")`
}

/** What a data folder says of a run beyond its manifest: the accepted edit of its environment, and the flags that it was created with. */

import type { Options } from '../../envs/contract/options/options.ts'
import { withSealsOpened } from '../../envs/identity/privacy/opening.ts'
import { afterEdit } from '../../learn/new-episodes.ts'
import { withoutScores } from '../../learn/search/saved.ts'
import type { LearnerState } from '../../ports/replica.ts'
import type { Storage } from '../../ports/storage.ts'
import { withEvalEnvFlags } from '../../settings/eval-env.ts'
import { privateEvalNames, withPlaceholders } from '../../settings/machines/private-flags.ts'
import { givenFlags, manifestFlags } from '../../settings/machines/run-flags.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import type { Checkpoint } from '../../store/checkpoint-file.ts'
import { type LoadedCheckpoint, listCheckpoints } from '../../store/checkpoints.ts'
import { loadEvalEnvRecord } from '../../store/eval-env.ts'
import { argumentsName } from '../../store/private-arguments.ts'
import { loadRunAccess } from '../../store/run-access.ts'
import { loadRunFlags, saveRunFlags } from '../../store/run-flags.ts'
import type { Flags } from '../../util/shell/command.ts'
import { withEdit } from '../../wire/edit.ts'
import { decodeManifest, type RunManifest } from '../../wire/manifest.ts'
import type { Run } from '../run/run.ts'

/** The manifest of a checkpoint's run, with its edit, and with the private arguments that the data folder keeps or the user has `typed`. */
export function currentManifest({ manifestBytes, privateArguments, facts }: Checkpoint, typed: Options = {}): RunManifest {
  return withEdit(withSealsOpened(decodeManifest(manifestBytes), privateArguments, typed), facts.edit)
}

/** The state of `checkpoint` for the learner of `run`, without what an edit of the environment since then has outdated. */
export function stateFor({ edit }: Run, { state, facts }: Checkpoint): LearnerState {
  return edit?.id === facts.edit?.id ? state : afterEdit(withoutScores(state), edit?.behaviour === facts.edit?.behaviour)
}

/** Adds what the printed commands need to the settings of a command that takes up the run of `checkpoint` in the data folder `folder`. */
export async function forStoredRun(
  settings: PeerSettings,
  checkpoint: LoadedCheckpoint,
  storage: Storage,
  folder: string,
): Promise<PeerSettings> {
  const { run } = checkpoint.facts
  const [newest] = await listCheckpoints(storage)
  return {
    ...settings,
    dataDir: settings.dataDir ?? folder,
    privateArguments: { file: `${folder}/${argumentsName(run)}` },
    ...(newest && !run.startsWith(newest.run) && { runCheckpoint: `${folder}/${checkpoint.name}` }),
    runFlags: await runFlagsOf(run, currentManifest(checkpoint), storage),
  }
}

/** Call this for a run that `settings` have just created. */
export async function keepRunFlags({ id }: Run, settings: PeerSettings, storage: Storage): Promise<void> {
  if ('newRun' in settings.run) await saveRunFlags(storage, id, givenFlags(settings.run.newRun, settings))
}

/** The flags that give a new run the settings of the run `id`, apart from its environment's arguments. They hold nothing private. */
export async function runFlagsOf(id: string, manifest: RunManifest, storage: Storage): Promise<Flags> {
  if (manifest.program) return {}
  const { included: include, excluded: exclude } = manifest.environment.files ?? {}
  const { accepted: accept } = await loadRunAccess(storage, id)
  const flags = { ...((await loadRunFlags(storage, id)) ?? manifestFlags(manifest)), include, exclude, accept }
  // A damaged record is reported when the run is evaluated.
  const record = await loadEvalEnvRecord(storage, id).catch(() => null)
  if (record === null) return flags
  const evalEnv = { evalEnv: record.module?.file ?? record.id ?? undefined, evalEnvOptions: record.options }
  return withPlaceholders(withEvalEnvFlags(flags, evalEnv), privateEvalNames(evalEnv, manifest.environment))
}

/** Keeps a run's evaluation environment across restarts, so that the best policy is never chosen in another environment by accident. */

import { isDeepStrictEqual } from 'node:util'
import { LOCAL_OPTIONS } from '../../envs/identity/privacy/arguments.ts'
import type { Storage } from '../../ports/storage.ts'
import { hasEvalEnv, withEvalEnvFlags } from '../../settings/eval-env.ts'
import { privateEvalNames, withPlaceholders } from '../../settings/machines/private-flags.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { type EvalEnvRecord, loadEvalEnvRecord, saveEvalEnvRecord } from '../../store/eval-env.ts'
import { byCaller, flag, flagsText } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { type LoadedEnvironment, plainId } from './load.ts'
import { isRegistered } from './stored.ts'

/**
 * Adds the run's recorded evaluation environment to the settings, unless they already name an evaluation environment. Throws `usage` if the
 * recorded environment is custom code that the user has not named again.
 */
export async function withRememberedEvalEnv(settings: PeerSettings, storage: Storage, run: string): Promise<PeerSettings> {
  const { evalEvery, observe, hosts, modules } = settings
  if (hasEvalEnv(settings) || evalEvery === 0 || (observe && hosts === undefined)) return settings
  const record = await loadEvalEnvRecord(storage, run)
  if (record === null) return settings
  const { id, module, options: evalEnvOptions } = record
  if (!isRegistered(record)) {
    const recorded = { evalEnv: module?.file ?? id!, evalEnvOptions }
    const hidden = privateEvalNames(recorded, { id: id!, version: module?.version ?? '', options: {} })
    const flags = flagsText(withPlaceholders(withEvalEnvFlags({}, recorded), hidden))
    const remedy = byCaller({ shell: `add \`${flags}\``, python: `give ${flag('eval-env')} again` })
    throw new GrapevineError(
      'usage',
      'local',
      `This run is evaluated in a custom environment, and a run does not store its code; ${remedy}.`,
    )
  }
  const named = modules.find(({ version }) => version === module?.version && module.file !== id)
  return { ...settings, evalEnv: named?.file ?? id ?? undefined, evalEnvOptions }
}

/**
 * Records the evaluation environment in the data folder. `named` is the result of `loadEvalEnv`. Returns true if the run was evaluated in
 * another environment before.
 */
export async function rememberEvalEnv(
  settings: PeerSettings,
  named: LoadedEnvironment | null,
  storage: Storage,
  run: string,
): Promise<boolean> {
  const record: EvalEnvRecord = {
    id: named && plainId(named.id),
    ...(named?.module && { module: { file: named.module.file, version: named.module.version } }),
    options: Object.fromEntries(Object.entries(settings.evalEnvOptions ?? {}).filter(([name]) => !LOCAL_OPTIONS.includes(name))),
  }
  // Ignore a damaged record, because the user repairs it by naming the environment again, which leads here.
  const before = await loadEvalEnvRecord(storage, run).catch(() => null)
  await saveEvalEnvRecord(storage, run, record)
  const identity = ({ id, module, options }: EvalEnvRecord): unknown[] => [id, module?.version, options]
  return before !== null && !isDeepStrictEqual(identity(before), identity(record))
}

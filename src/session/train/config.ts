/** The settings file that `train` takes as `config`. The call's keywords override the file, as flags do on the command line. */
import { MAX_ROWS_OPTION } from '../../envs/contract/options/max-rows.ts'
import { type Assigned, checkedAssignments, ENVIRONMENT_PREFIX, earlyAssignments } from '../../settings/assignments.ts'
import type { Fault } from '../../settings/faults.ts'
import { flagsOf } from '../../settings/given.ts'
import type { Beside } from '../../settings/sb3/zoo-file.ts'
import { flagsText, keyword, NOT_IN_TRAIN } from '../../util/advice.ts'

export interface TrainConfig {
  readonly path: string
  readonly flags: Readonly<Record<string, unknown>>
  readonly set: Assigned
}

/** Reads the file, and splits it into flags and `--set` values. Throws if the file or its `set` cannot be read. */
export async function readTrainConfig(path: string, env: string, beside: Omit<Beside, 'env'> = {}): Promise<TrainConfig> {
  const { values } = await (await import('../config-file.ts')).readConfigFile(path, {}, undefined, { env, ...beside })
  const { set, ...flags } = flagsOf(Object(values))
  return { path, flags, set: checkedAssignments([set], `"set" in ${path}`) }
}

/**
 * Returns a fault for each setting that `train` cannot take from the file. Some flags do not exist in `train`. The data folder and the
 * environment's arguments must also be given in the call, because the caller itself creates the folder and evaluates in the environment.
 * The two options that Grapevine reads, and does not pass to the environment, are exempt. `options` are the `--set` values of the call's
 * environment.
 */
export function configFaults({ path, flags, set }: TrainConfig, options: readonly string[], hasFolder: boolean): Fault[] {
  const own = earlyAssignments([options])
  const isMissing = (name: string) =>
    name.startsWith(ENVIRONMENT_PREFIX) && !['env.trialEpisodes', `env.${MAX_ROWS_OPTION}`].includes(name) && !(name in own)
  const refused = [
    ...NOT_IN_TRAIN.filter((name) => flags[name]).map((name) => [name, 'leave it out']),
    ...(flags['data-dir'] && !hasFolder ? [['data-dir', `give ${keyword('data_dir')}`]] : []),
    ...Object.keys(set)
      .filter(isMissing)
      .map((name) => [name, `give ${flagsText({ set: [`${name}=${set[name]}`] })}`]),
  ]
  return refused.map(([name, advice]) => ({ code: 'usage', message: `train() does not take "${name}" from ${path}; ${advice}` }))
}

/** Finds given settings that have no effect. Only an option of the environment changes the task by being ignored, so only that is refused. */

import { sourceOf } from '../../envs/identity/source.ts'
import { unnamedInFiles } from '../../envs/loading/unnamed-options.ts'
import { algorithmNamed, isCustomAlgorithm } from '../../learn/algorithms/registry.ts'
import type { Run } from '../../peer/run/run.ts'
import { withoutDefaults } from '../../settings/averaging.ts'
import { withoutPooling } from '../../settings/cooperation.ts'
import type { NewRun } from '../../settings/new-run.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { flag } from '../../util/advice.ts'
import { listed } from '../../util/listed.ts'
import type { Flags } from '../../util/shell/command.ts'
import type { Running } from '../running.ts'

/** The flags that only say how peers average. */
const OF_AVERAGING = ['expect', 'codec', 'period', 'moments', 'outer', 'robust'] as const

type Described = Pick<Run, 'environment' | 'manifest'>

/**
 * The run's own settings are examined only if it `isNew`, because another run does not take them at all. `implied` names the flags that the
 * user did not give, although the settings list them as typed.
 */
export function warnOfIdleSettings(
  run: Described,
  { isNew, implied = [] }: { readonly isNew: boolean | undefined; readonly implied?: readonly string[] | undefined },
  { settings, warn }: Pick<Running, 'settings' | 'warn'>,
): void {
  const typed = Object.fromEntries(Object.entries(settings.typed ?? {}).filter(([name]) => !implied.includes(name)))
  const newRun = isNew && 'newRun' in settings.run ? settings.run.newRun : null
  for (const { code, message } of newRun === null ? [] : unnamedInFiles(run.environment, newRun.environmentOptions)) warn(code, message)
  const ofRun = newRun === null ? [] : idleFlags(newRun, typed)
  // A launched peer inherits its flags from the launcher, which warns for all its peers.
  const local = settings.indexGroup === undefined ? idleLocalFlags(run, settings, typed) : []
  for (const text of [...ofRun, ...local]) warn('no_effect', text)
}

/** Only `typed` flags count, because a settings file that `--dry-run` printed has every setting. */
function idleFlags({ asked: { given }, algorithm }: NewRun, typed: object): string[] {
  const chosen = Object.keys(withoutDefaults(given)).filter((name) => name in typed)
  const averaging = given.strategy === 'none' ? OF_AVERAGING.filter((name) => chosen.includes(name)).map((name) => flag(name)) : []
  const share = given['share-experience']
  const isShareIdle = chosen.includes('share-experience') && share !== 'auto' && !('share-experience' in withoutPooling(given, algorithm))
  return [
    ...(averaging.length === 0 ? [] : [`With ${flag('strategy', 'none')} nothing is averaged, so you can leave out ${listed(averaging)}.`]),
    ...(isShareIdle
      ? [`${algorithm} has no replay buffer to share, so its peers cooperate as they do without ${flag('share-experience')}.`]
      : []),
  ]
}

function idleLocalFlags({ environment, manifest }: Described, { observe, hosts, include }: PeerSettings, typed: Flags): string[] {
  // A custom algorithm may keep a buffer of its own, so only a built-in one counts.
  const algorithm = manifest.program || isCustomAlgorithm(manifest.algorithm.id) ? undefined : manifest.algorithm.id
  const lacksReplay = algorithm !== undefined && !algorithmNamed(algorithm).statistics?.includes('replay/size')
  const lacksFiles = environment !== null && sourceOf(environment.id).kind === 'builtin' && include.length === 0 && !typed['eval-env']
  const rules = [
    ['checkpoint-replay', lacksReplay, `${algorithm} has no replay buffer`],
    ['checkpoint-replay', !lacksReplay && observe && hosts === undefined, 'An observer has no replay buffer'],
    ['exclude', lacksFiles, `${environment?.id} has no files to compare`],
    ['http', typed['no-http'] === true, `With ${flag('no-http', true)} there is no dashboard`],
  ] as const
  return rules.flatMap(([name, isIdle, why]) =>
    isIdle && String(typed[name] || '') !== ''
      ? `${why}, so you can leave out ${typed[name] === true ? flag(name, true) : flag(name)}.`
      : [],
  )
}

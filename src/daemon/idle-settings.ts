/** Warns of given settings that have no effect on a new run. Released programs may give them, so they are not refused. */
import { readFileSync } from 'node:fs'
import { GRAPEVINE_OPTIONS } from '../envs/python/tasks/arguments.ts'
import { sourceOf } from '../envs/source.ts'
import type { Run } from '../peer/run/run.ts'
import { withoutDefaults } from '../settings/averaging.ts'
import { withoutPooling } from '../settings/cooperation.ts'
import type { NewRun } from '../settings/new-run.ts'
import { flag } from '../util/advice.ts'
import { listed } from '../util/listed.ts'
import { nearest } from '../util/nearest.ts'
import type { Running } from './running.ts'

/** The flags that only say how peers average. */
const OF_AVERAGING = ['codec', 'period', 'moments', 'robust'] as const

export function warnOfIdleSettings(
  { environment }: Pick<Run, 'environment'>,
  { settings, warn }: Pick<Running, 'settings' | 'warn'>,
): void {
  if (!('newRun' in settings.run)) return
  const { newRun } = settings.run
  for (const text of [...idleFlags(newRun, settings.typed ?? {}), ...misspeltOptions(newRun, environment)]) warn('no_effect', text)
}

/** Only `typed` flags count, because a settings file that `--dry-run` printed has every setting. */
function idleFlags({ asked: { given }, algorithm, strategy }: NewRun, typed: object): string[] {
  const chosen = Object.keys(withoutDefaults(given)).filter((name) => name in typed)
  const averaging = strategy === 'none' ? OF_AVERAGING.filter((name) => chosen.includes(name)).map((name) => flag(name)) : []
  const share = given['share-experience']
  const isShareIdle = chosen.includes('share-experience') && share !== 'auto' && !('share-experience' in withoutPooling(given, algorithm))
  return [
    ...(averaging.length === 0 ? [] : [`With ${flag('strategy', 'none')} nothing is averaged, so you can leave out ${listed(averaging)}.`]),
    ...(isShareIdle
      ? [`${algorithm} has no replay buffer to share, so its peers cooperate as they do without ${flag('share-experience')}.`]
      : []),
  ]
}

/**
 * JavaScript accepts an option that nothing reads. An option counts as misspelt if the module's files never name it, and have a similar
 * word. The module may still pass it on to a package, so the text claims only what was seen.
 */
function misspeltOptions({ environment: id, environmentOptions }: NewRun, environment: Run['environment']): string[] {
  const names = Object.keys(environmentOptions).filter((name) => !GRAPEVINE_OPTIONS.includes(name))
  const used = names.length === 0 || sourceOf(id).inPython ? null : environment?.files?.used(environmentOptions)
  if (!used) return []
  const text = [used.named, ...used.modules.map(({ path }) => path)].map(textOf).join('\n')
  const words = [...new Set(text.match(/[\w$]+/g))]
  return names.flatMap((name) => {
    const [meant] = words.includes(name) || (/[^\w$]/.test(name) && text.includes(name)) ? [] : nearest(name, words, 1)
    return meant === undefined
      ? []
      : `The code of ${id} never names the option "${name}", so it may have no effect; did you mean "${meant}"?`
  })
}

/** A class of the user's program has no file, and so no text. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

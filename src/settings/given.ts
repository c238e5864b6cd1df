/**
 * Reads the settings that the user gave by flags or in a file. A setting is kept if its name is known and allowed in that source, and if
 * the schema accepts its value.
 */

import { flag } from '../util/advice.ts'
import { settingMeant } from './elsewhere.ts'
import { type Faults, hint } from './faults.ts'
import { COMMAND_FLAGS, FLAGS } from './flag-table.ts'
import { type GivenSettings, NEW_RUN_NAMES, SETTING_NAMES, settingsSchema } from './flags.ts'
import { DEFAULT_ENVIRONMENT } from './new-run.ts'

/** Renames settings to the names of their flags. A program may write `dataDir` for `data-dir`, and `http: false` for `no-http: true`. */
export function flagsOf(values: object): Record<string, unknown> {
  const given = Object.entries(values).filter(([, value]) => value !== undefined)
  return Object.fromEntries(
    given.map(([name, value]) => {
      const dashed = name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
      return value === false && SETTING_NAMES.includes(`no-${dashed}`) ? [`no-${dashed}`, true] : [dashed, value]
    }),
  )
}

/** Turns the advice NAME=VALUE into an entry of the map `set`, with the value that the user wrote. */
function withValue(advice: string, value: unknown): string {
  return advice.replace(/^(\w+)=VALUE$/, (_, name) => `{ ${name}: ${JSON.stringify(value)} }`)
}

/**
 * Reads flags, or the values of the settings file at `path`. Invalid settings are added to `faults`, and the valid settings are returned.
 */
export function readGiven(values: unknown, command: 'start' | 'join', path: string | null, faults: Faults): GivenSettings {
  if (values === null || typeof values !== 'object' || Array.isArray(values)) {
    faults.add('usage', `The settings in ${path} must be a map of names to values, such as "env: ${DEFAULT_ENVIRONMENT}"`)
    return {}
  }
  const given = flagsOf(values)
  const refuse = (name: string, code: string, message: string) => {
    if (!faults.wasTold(name)) faults.add(code, `${path === null ? flag(name) : `"${name}" in ${path}`} ${message}`, name)
    delete given[name]
  }
  const known = command === 'start' ? SETTING_NAMES : SETTING_NAMES.filter((name) => !NEW_RUN_NAMES.includes(name))
  const suggested = known.filter((name) => !FLAGS[name]?.hidden)
  for (const name of Object.keys(given)) {
    if (known.includes(name)) continue
    if (NEW_RUN_NAMES.includes(name)) refuse(name, 'usage', 'is decided by the run that you join; leave it out.')
    else if (Object.hasOwn(COMMAND_FLAGS, name)) refuse(name, 'usage', `is for the command line only; write ${flag(name)} there.`)
    else {
      const meant = settingMeant(name, suggested)
      refuse(
        name,
        'usage',
        `is no setting; ${meant === null ? hint(name, suggested) : `write ${meant.name}: ${withValue(meant.value, given[name])}`}`,
      )
    }
  }
  const read = settingsSchema.safeParse(given)
  for (const issue of read.error?.issues ?? []) {
    const code = issue.code === 'custom' ? String(issue.params?.code) : 'usage'
    refuse(String(issue.path[0]), code, issue.message)
  }
  return read.data ?? settingsSchema.parse(given)
}

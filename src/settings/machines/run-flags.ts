/**
 * The flags that give a new run the settings of an existing one, for the commands that are printed to replace a run (successor.ts). They
 * never hold an argument of an environment, because those may be private, and successor.ts takes them from the manifest.
 */

import { MAX_ROWS } from '../../envs/contract/options/max-rows.ts'
import { TRIAL_EPISODES } from '../../envs/contract/options/trials.ts'
import { type Flags, typedFlags, withAbsolutePaths } from '../../util/shell/command.ts'
import type { Manifest } from '../../wire/manifest.ts'
import { ENVIRONMENT_PREFIX, OWN_ASSIGNMENTS } from '../assignments.ts'
import { withoutDefaults } from '../averaging.ts'
import { NEW_RUN_NAMES } from '../flags.ts'
import type { NewRun } from '../new-run.ts'
import { localOf, settingsIn } from '../printed.ts'
import { rangesText } from '../search/read.ts'
import type { PeerSettings } from '../settings.ts'
import { settingIn } from './sets.ts'

/** The flags of a peer that decide what its run learns, or how the result is judged. */
const JUDGING = ['until', 'threshold', 'deterministic', 'engine', 'eval-every', 'baseline']

type Values = Readonly<Record<string, unknown>>

/** What the user gave for a new run, on the command line or in a settings file. */
export function givenFlags({ asked: { given, sets } }: NewRun, settings: PeerSettings): Flags {
  const local: Values = localOf({ ...settings, environmentOptions: {} }, false)
  const judging = JUDGING.filter((name) => name in given).map((name) => [name, local[name]])
  const search = typeof given.search === 'object' ? rangesText(given.search) : given.search
  // A later source wins, also under another name of the setting.
  const assigned = new Map(sets.flatMap((set) => Object.entries(set)).map((entry) => [settingIn(entry[0]), entry]))
  return withAbsolutePaths({
    ...ofRun({ ...given, search }, Object.fromEntries(assigned.values())),
    ...typedFlags(Object.fromEntries(judging)),
  })
}

/** For a run whose command is not known, because another peer or an earlier release created it: every value of its manifest. */
export function manifestFlags(manifest: Manifest): Flags {
  const { fitted, sizing, hyperparameters } = manifest.algorithm
  // Sizes that a rule derives from the run's length are left to that rule.
  const ruled = sizing === undefined ? [] : ['rolloutLength', ...(sizing.given.includes('batchSize') ? [] : ['batchSize'])]
  const derived = {
    averaging: manifest.averaging,
    ...(fitted && { fitted: Object.fromEntries(ruled.map((name) => [name, hyperparameters[name]])) }),
  }
  const { set, ...flags } = settingsIn({ manifest, settings: { chosen: sizing?.given }, derived }) as Values
  // The server of a run is its creator by default, and the new run's creator has another id.
  const name = manifest.name === manifest.environment.id ? undefined : manifest.name
  return ofRun({ ...withoutDefaults(flags), name, server: undefined }, Object(set))
}

function ofRun(flags: Values, assigned: Values): Flags {
  const isOfRun = (name: string) => !name.startsWith(ENVIRONMENT_PREFIX) && ![MAX_ROWS, TRIAL_EPISODES, ...OWN_ASSIGNMENTS].includes(name)
  const own = Object.entries(flags).filter(([name, value]) => name !== 'env' && NEW_RUN_NAMES.includes(name) && value !== null)
  return typedFlags({ ...Object.fromEntries(own), set: Object.fromEntries(Object.entries(assigned).filter(([name]) => isOfRun(name))) })
}

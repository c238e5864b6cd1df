/**
 * Makes sure that a custom environment is first created with the options of its run. A peer that joins or resumes learns those options from
 * the run's manifest, so it only names its module at first (`untriedEnvironment`), and loads the module here.
 */

import { isDeepStrictEqual } from 'node:util'
import { sameButOffsets } from '../envs/contract/options/indexed.ts'
import type { Options } from '../envs/contract/options/options.ts'
import { rangesOf } from '../envs/contract/options/ranges.ts'
import { withoutTrials } from '../envs/contract/options/trials.ts'
import type { Single } from '../envs/host/life/single.ts'
import { comparableOptions, optionsHere, untypedOptions } from '../envs/identity/arguments/arguments.ts'
import { isDigest, isSeal, sealedNames } from '../envs/identity/privacy/arguments.ts'
import { wordsOfVersion } from '../envs/identity/python-names.ts'
import { namedSource, sourceOf } from '../envs/identity/source.ts'
import { untriedModule } from '../envs/loading/own-module.ts'
import { isKnownTask } from '../envs/python/tasks/choose.ts'
import { withStoredPaths } from '../envs/rehearsal/fit/moved.ts'
import { singleOf } from '../learn/instance-limits.ts'
import { expectedRun } from '../peer/joining/obtain.ts'
import { currentManifest } from '../peer/joining/stored-run.ts'
import { ownEnvironment } from '../platform/node/preflight/own-environment.ts'
import { folderStorage } from '../platform/node/storage.ts'
import type { StatedEnvironment } from '../ports/files.ts'
import type { OwnModule } from '../ports/learner-settings.ts'
import { type Assigned, earlyAssignments, environmentOptions } from '../settings/assignments.ts'
import { environmentSet } from '../settings/printed.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { loadCheckpoint } from '../store/checkpoints.ts'
import { digestsIn, withDigests } from '../wire/edit.ts'

/**
 * Returns the settings with their module loaded and tried, for a run whose manifest states the environment `run`. `stored` is true if the
 * manifest comes from this machine's data folder. Throws as `ownEnvironment` does.
 */
export async function withRunEnvironment(settings: PeerSettings, run: StatedEnvironment, stored: boolean): Promise<PeerSettings> {
  const [module] = settings.modules
  if (module?.untried === undefined) return settings
  const options = optionsToTry(module, run, settings.environmentOptions, stored)
  if (options === null) return { ...settings, modules: [untriedModule(module.untried, run)] }
  const own = await ownEnvironment(module.untried, withoutTrials(options), false, { run })
  return own === null ? settings : { ...settings, modules: [own.module] }
}

/** Null if the user's arguments are not the run's. The check of compatibility then says which ones to give. */
function optionsToTry(module: OwnModule, run: StatedEnvironment, typed: Options, stored: boolean): Options | null {
  const inPython = namedSource(module.file)?.inPython === true
  if (inPython !== sourceOf(run.id).inPython) return typed
  if (sealedNames(run.options).length > 0) return null
  if (!inPython) return optionsHere(run, typed)
  const given = comparableOptions(run.options, run.id, stored ? withStoredPaths(run, typed) : typed)
  // The user of a stored run may accept that the file of an argument has changed, so the environment is loaded with that file.
  const ofRun = (name: string) => (stored ? withDigests(run.options[name], digestsIn(given[name])) : run.options[name])
  const differs = (name: string) => name in run.options && !(name in rangesOf(typed)) && !sameButOffsets(given[name], ofRun(name))
  if (untypedOptions(run, typed, stored).length > 0 || Object.keys(given).some(differs)) return null
  // The arguments in another peer's manifest never reach custom Python code.
  return stored || isKnownTask(module) ? optionsHere(run, typed) : typed
}

interface StoredRun {
  readonly id: string
  readonly environment: StatedEnvironment
  readonly single: Single | null
}

/** The id of the stored run that `settings` resume in the data folder `folder`, or null if they resume none. */
export async function resumedRun(settings: PeerSettings, folder: string): Promise<string | null> {
  const expected = await expectedRun(settings, folderStorage(folder), folder)
  return expected?.isResumed ? expected.id : null
}

/** The run in the data folder `folder`, or null if there is none. `digits` is a prefix of the run's id. */
export async function storedEnvironment(folder: string, digits?: string): Promise<StoredRun | null> {
  // A missing or damaged checkpoint is reported when the run is resumed.
  const stored = await loadCheckpoint(folderStorage(folder), folder, digits).catch(() => null)
  const manifest = stored && currentManifest(stored)
  return stored === null || manifest === null || manifest.program
    ? null
    : { id: stored.facts.run, environment: manifest.environment, single: singleOf(manifest) }
}

/**
 * The values of `--set` that give the custom environment `env` the options of the stored `run`, for a `--continue` that does not repeat
 * them. `sets` holds what the user gave, which is left out. So is a file argument, of which a run stores only the digest.
 */
export function continuedOptions(env: string, run: StatedEnvironment, sets: readonly unknown[]): Assigned {
  const source = namedSource(env)
  if (source === null || source.inPython !== sourceOf(run.id).inPython) return {}
  const fileOf = (words: string) => words.split(/[/\\]/).at(-1)
  if (source.inPython && ![fileOf(wordsOfVersion(run.version)), run.origin?.file].includes(fileOf(env))) return {}
  const given = earlyAssignments(sets)
  const assignments = Object.entries(run.options).flatMap(([name, value]) => {
    const assigned = earlyAssignments([environmentSet({ [name]: value }, source.inPython)])
    const isReadBack = isDeepStrictEqual(environmentOptions(assigned, source.inPython), { [name]: value })
    return isReadBack && !holdsDigest(value) && !isSeal(value) ? Object.entries(assigned) : []
  })
  return Object.fromEntries(assignments.filter(([name]) => !(name in given)))
}

function holdsDigest(value: unknown): boolean {
  return isDigest(value) || (typeof value === 'object' && value !== null && Object.values(value).some(holdsDigest))
}

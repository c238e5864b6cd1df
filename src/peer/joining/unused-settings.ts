/**
 * Compares the settings that a user gave with the stored run that is continued, which keeps its own. Only given settings count, so a
 * command may leave settings out, and a repeated command has no differences. Nothing here creates an environment.
 */

import { MAX_ROWS_OPTION, maxRowsIn } from '../../envs/contract/options/max-rows.ts'
import { DEFAULT_OPPONENT } from '../../learn/evaluate/opponents.ts'
import { resolveHyperparameters } from '../../learn/hyperparameters.ts'
import { forHindsight, preset, presetNames } from '../../learn/presets.ts'
import { presetSubject } from '../../learn/trial-plan.ts'
import type { SearchSpace } from '../../ports/search-space.ts'
import type { AveragingChoice } from '../../settings/averaging.ts'
import { withoutPooling } from '../../settings/cooperation.ts'
import { underOurNames } from '../../settings/hyperparameters.ts'
import type { NewRun } from '../../settings/new-run.ts'
import { withPresetForBudget } from '../../settings/preset-choice.ts'
import { TASK_ASSIGNMENTS } from '../../settings/readers.ts'
import { spaceText } from '../../settings/search/read.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { flag, spelled } from '../../util/advice.ts'
import { sortedJson } from '../../util/sorted-json.ts'
import type { Manifest, RunManifest } from '../../wire/manifest.ts'

/** A setting's name, its value in the stored run, and its value in the user's settings. */
export type Compared = readonly [name: string, stored: unknown, given: unknown]

export interface UnusedSettings {
  /** The given settings that the run does not have, each such as "--seed is 1 there and 2 here". */
  readonly differing: readonly string[]
  /** Says that the run seems to have another preset than the given one. A manifest holds only the values, so that is a guess. */
  readonly ofPreset?: readonly string[]
  /** The names of the given settings that only shape a new run, and that the manifest cannot be compared with. */
  readonly uncompared: readonly string[]
}

const NOT_SET = 'not set'

/** The settings that have no effect because `settings` continue the run of `manifest`. */
export function unusedSettings(manifest: RunManifest, settings: PeerSettings): UnusedSettings {
  const { run, typed = {} } = settings
  const uncomparedFlags = (given: { readonly 'init-from'?: unknown; readonly expect?: unknown }) => [
    ...(given['init-from'] === undefined ? [] : [flag('init-from')]),
    ...(given.expect === undefined || lacksExpectation(manifest) ? [] : [flag('expect')]),
  ]
  if ('program' in run) return { differing: texts(averagingFlags(manifest, run.program, typed), flag), uncompared: uncomparedFlags(typed) }
  if (!('newRun' in run) || manifest.program) return { differing: [], uncompared: [] }
  const { newRun } = run
  const { given, sets } = newRun.asked
  const assigned = underOurNames(manifest.algorithm.id, sets, undefined, manifest.algorithm.hyperparameters)
  const task: Compared[] = [
    ['env', manifest.environment.id, given.env && newRun.environment],
    ['algo', manifest.algorithm.id, given.algo && newRun.algorithm],
  ]
  const flags = [...task, ...averagingFlags(manifest, newRun, given), ...cooperationFlags(manifest, newRun)]
  const learning = learningSettings(manifest, newRun, settings)
  const isFlag = ([name]: Compared) => name === 'search' || name === 'seed'
  return {
    differing: [
      ...texts([...flags, ...learning.filter(([name]) => name === 'search')], flag),
      ...texts([...learning.filter((one) => !isFlag(one)), ...averagingAssignments(manifest, assigned)], spelled),
    ],
    ofPreset: presetTexts(manifest, newRun, Object.keys(assigned)),
    uncompared: [...uncomparedFlags(given), ...TASK_ASSIGNMENTS.filter((name) => name in assigned).map(spelled)],
  }
}

/** The seed, the search and the given hyperparameters. A setting that was not given has the stored value on both sides. */
export function learningSettings(manifest: Manifest, newRun: NewRun, settings: PeerSettings): Compared[] {
  const { environment, algorithm, seed, search } = manifest
  const { horizonSteps, horizonCounts = search === undefined ? NOT_SET : 'peer' } = algorithm
  const stored: Readonly<Record<string, unknown>> = {
    ...resolveHyperparameters(algorithm.id, algorithm.hyperparameters),
    horizonSteps,
    horizonCounts,
    horizonSeconds: algorithm.horizonSeconds ?? NOT_SET,
    horizonOpen: algorithm.horizonOpen ?? false,
    opponent: environment.opponent ?? DEFAULT_OPPONENT,
  }
  const { given, sets } = newRun.asked
  const assigned = Object.entries(underOurNames(algorithm.id, sets, undefined, algorithm.hyperparameters))
  // The default ranges of a hyperparameter search depend on settings that a later call need not repeat, so `search=True` matches any stored
  // space.
  const isAsStored = given.search === undefined || (given.search === true && search !== undefined)
  const maxRows = maxRowsIn(environment.options) ?? NOT_SET
  return [
    ['search', searchText(search), searchText(isAsStored ? search : newRun.search)],
    ['maxRows', maxRows, settings.environmentOptions[MAX_ROWS_OPTION] ?? maxRows],
    ['seed', seed, given.seed === undefined ? seed : newRun.seed],
    ...assigned.filter(([name]) => Object.hasOwn(stored, name)).map(([name, value]) => [name, stored[name], value] as const),
  ]
}

function searchText(space: SearchSpace | undefined): string {
  return space === undefined ? 'off' : spaceText(space)
}

function texts(compared: readonly Compared[], nameOf: (name: string) => string): string[] {
  const shown = (value: unknown) => (typeof value === 'string' ? value : sortedJson(value ?? NOT_SET)?.replace(/^"(.*)"$/, '$1'))
  return compared
    .filter(([, stored, given]) => given !== undefined && shown(stored) !== shown(given))
    .map(([name, stored, given]) => `${nameOf(name).replace(/[=:] ?$/, '')} is ${shown(stored)} there and ${shown(given)} here`)
}

/**
 * Says that the run was not created from the given preset. A manifest holds only the values, so the text names the preset with the fewest
 * other values, and does not claim that the user chose it. The `assigned` hyperparameters are left out, because they replace a preset's.
 */
function presetTexts({ algorithm, environment }: Manifest, { asked, isEntry }: NewRun, assigned: readonly string[]): string[] {
  const given = asked.given.preset
  // An entry of rl-zoo3 starts from Stable-Baselines3's defaults, which are no preset.
  if (given === undefined || isEntry) return []
  const [subject, isGame] = [presetSubject(environment.id, environment.options), environment.players === 2]
  const stored = resolveHyperparameters(algorithm.id, algorithm.hyperparameters)
  const distance = (name: string) => {
    const { hyperparameters } = forHindsight(algorithm.id, preset(algorithm.id, subject, name, isGame), stored.hindsight)
    const values = Object.entries(resolveHyperparameters(algorithm.id, hyperparameters))
    return values.filter(([key, value]) => !assigned.includes(key) && value !== stored[key]).length
  }
  // The default preset stands for the general one in a short run.
  const forBudget = withPresetForBudget({ preset: given }, { horizonSteps: algorithm.horizonSteps }, algorithm.id, subject).preset
  const meant = [given, forBudget]
  // The default preset comes last, so that a preset with the same values is called by its own name.
  const [usual, ...others] = presetNames(algorithm.id, subject, isGame)
  const names = [...others, usual!]
  const [closest] = [...names.filter((name) => meant.includes(name)), ...names].sort((a, b) => distance(a) - distance(b))
  return meant.includes(closest) ? [] : [`its hyperparameters are closer to ${flag('preset', closest)} than to ${flag('preset', given)}`]
}

/** A manifest does not hold the expected number of peers. It only shows that a run which broadcasts was created without that number. */
function lacksExpectation({ averaging }: RunManifest): boolean {
  return averaging.strategy === 'broadcast' && averaging.stretch === undefined
}

/** The flags about averaging that are in `given`, with the seed and the name. `auto` accepts whatever the run has. */
function averagingFlags(manifest: RunManifest, chosen: AveragingChoice, given: object): Compared[] {
  const { averaging, seed, name } = manifest
  const period = (of: { readonly period: number; readonly periodTarget?: number | null | undefined }) =>
    of.periodTarget ? 'auto' : of.period
  const all: Compared[] = [
    ['seed', seed, chosen.seed],
    ['name', name, chosen.name],
    ['strategy', averaging.strategy, chosen.strategy === 'auto' ? undefined : chosen.strategy],
    ['expect', undefined, lacksExpectation(manifest) ? chosen.expect : undefined],
    ['partner', averaging.partner, chosen.partner ?? undefined],
    ['server', averaging.strategy === 'server' ? averaging.partner : undefined, chosen.server ?? undefined],
    ['codec', averaging.codec, chosen.codec],
    ['robust', averaging.robust, chosen.robust],
    ['period', period(averaging), period(chosen)],
    ['moments', averaging.moments ?? 'local', chosen.moments ?? 'local'],
  ]
  return all.filter(([flagName]) => Object.entries(given).some(([key, value]) => key === flagName && value !== undefined))
}

/** The given flags that decide whether peers form groups and share experience. `auto` and `adaptive` accept whatever the run has. */
function cooperationFlags(manifest: Manifest, { asked }: NewRun): Compared[] {
  const { cooperation, outer, 'share-experience': share } = withoutPooling(asked.given, manifest.algorithm.id)
  const { experience, averaging } = manifest
  const storedOuter = averaging.outer !== undefined ? 'nesterov' : averaging.group ? 'rounds' : 'none'
  const storedShare = experience?.auto ? 'adaptive' : (experience?.share ?? 'none')
  return [
    ['cooperation', averaging.group || experience !== undefined ? 'auto' : 'gossip', cooperation === 'auto' ? undefined : cooperation],
    ['outer', storedOuter, outer === 'auto' ? undefined : outer],
    ['share-experience', storedShare, share === 'auto' || share === 'adaptive' ? undefined : share],
  ]
}

function averagingAssignments({ averaging }: Manifest, assigned: Readonly<Record<string, unknown>>): Compared[] {
  const { outer, periodTarget, rate, shrink = 1 } = averaging
  const stored = {
    ...{ outerLearningRate: outer?.learningRate, outerMomentum: outer?.momentum, consensusTarget: periodTarget, shrink },
    ...{ rateRule: rate?.rule ?? 'none', rateFrom: rate?.from, rateCap: rate?.cap },
  }
  return Object.entries(stored).map(([name, value]) => [name, value, assigned[name]])
}

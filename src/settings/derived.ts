/**
 * The section `derived` of what `--dry-run` prints: values that follow from other settings or from the machine, and that nobody gave. When the print
 * is read as a settings file (printed.ts), a value that still equals its entry here is derived again, and one that was edited counts as given.
 */

import { schedulesOf } from '../learn/algorithms/finals.ts'
import { hyperparameterRules, resolveHyperparameters } from '../learn/hyperparameters.ts'
import { planTask } from '../learn/task-plan.ts'
import { type Assigned, earlyAssignments } from './assignments.ts'
import { flagsOf } from './given.ts'
import { yesOrNo } from './readers.ts'
import { readSearch, spaceText } from './search/read.ts'
import type { PeerSettings } from './settings.ts'

export interface Derived {
  /** From a swarm key, an allow-list, or addresses on this machine only. */
  readonly trust?: true
  /** The default of this machine. */
  readonly cores?: number
  /** What `auto` came to on this machine. */
  readonly actors?: number
  readonly threads?: number
  /** First and final values of the schedules whose final value follows the first. */
  readonly schedules?: Assigned
  /** Of a preset that adapts: what follows the budget and the other hyperparameters. */
  readonly fitted?: Assigned
  /** The algorithm's default space, around the run's values. */
  readonly search?: string
}

/** What the settings were resolved from. */
export interface Sources {
  readonly flags: Readonly<Record<string, unknown>>
  /** `scaled`: final values among its `values` that are derived. */
  readonly file: { readonly values: unknown; readonly scaled: readonly string[] } | null
}

export function derivedOf({ run, trust, cores, actors, threads }: PeerSettings, { flags, file }: Sources): Derived {
  const inFile = flagsOf(Object(file?.values))
  const given = { ...inFile, ...flags }
  const said = yesOrNo(given.trust)
  const local: Derived = {
    ...(trust && !('value' in said && said.value) ? { trust } : {}),
    ...(given.cores === undefined ? { cores } : {}),
    ...(given.actors === 'auto' ? { actors } : {}),
    ...((given.threads ?? 'auto') === 'auto' ? { threads } : {}),
  }
  if (!('newRun' in run)) return local
  const { algorithm, adapts, given: typed = [], search } = run.newRun
  const values = adapts ? resolveHyperparameters(algorithm, planTask(run.newRun).hyperparameters) : run.newRun.hyperparameters
  const rules = hyperparameterRules(algorithm)
  const isFitted = (name: string) => !typed.includes(name) && (name === 'rolloutLength' || name === 'batchSize' || rules[name]?.added)
  const isGiven = (name: string) =>
    name in earlyAssignments([flags.set]) || (name in earlyAssignments([inFile.set]) && !file?.scaled.includes(name))
  const names = schedulesOf(algorithm).flatMap((pair) => (isGiven(pair[1]) ? [] : pair))
  const asked = readSearch(given.search)
  return {
    ...local,
    ...(names.length === 0 ? {} : { schedules: Object.fromEntries(names.map((name) => [name, values[name]!])) }),
    ...(adapts && { fitted: Object.fromEntries(Object.entries(values).filter(([name]) => isFitted(name))) }),
    ...(search !== undefined && 'value' in asked && asked.value === true ? { search: spaceText(search) } : {}),
  }
}

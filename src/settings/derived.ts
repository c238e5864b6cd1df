/**
 * The section `derived` in the output of `--dry-run`: values that the user did not give, and that follow from other settings or from the
 * machine. If that output is used as a settings file (printed.ts), a value that still equals its entry here is derived again, and an edited
 * value counts as given.
 */

import { schedulesOf } from '../learn/algorithms/finals.ts'
import { FITTED_NAMES } from '../learn/defaults/recipe.ts'
import { planTask } from '../learn/task-plan.ts'
import type { Manifest } from '../wire/manifest.ts'
import { type Assigned, earlyAssignments } from './assignments.ts'
import { flagsOf } from './given.ts'
import { yesOrNo } from './readers.ts'
import { readSearch, spaceText } from './search/read.ts'
import type { PeerSettings } from './settings.ts'

export interface Derived {
  /** Set if trust follows from a swarm key, an allow-list, or loopback-only addresses. */
  readonly trust?: true
  /** The default number of cores on this machine. */
  readonly cores?: number
  /** `actors` and `threads` are the values that `auto` gave on this machine. */
  readonly actors?: number
  readonly threads?: number
  /**
   * The initial and final values of each hyperparameter schedule whose final value was not given, and so is derived from its initial value.
   */
  readonly schedules?: Assigned
  /**
   * The hyperparameters that the preset derives from the run's step or time budget and from the other hyperparameters. Present only if the
   * preset adapts to the run.
   */
  readonly fitted?: Assigned
  /** The algorithm's default search space, centred on the run's values. */
  readonly search?: string
  /** Present if the peers gossip parameter changes, for which the user has chosen none of these settings. */
  readonly averaging?: Pick<Manifest['averaging'], 'strategy' | 'partner' | 'period'>
}

/** What the settings were resolved from. */
export interface Sources {
  readonly flags: Readonly<Record<string, unknown>>
  /** The settings file, if any. `scaled` names the schedules' final values in it that were derived. */
  readonly file: { readonly values: unknown; readonly scaled: readonly string[] } | null
}

export function derivedOf(
  { run, trust, cores, actors, threads }: PeerSettings,
  { flags, file }: Sources,
  manifest?: Pick<Manifest, 'averaging'>,
): Derived {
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
  const values = adapts ? planTask(run.newRun).hyperparameters : run.newRun.hyperparameters
  const isFitted = (name: string) => !typed.includes(name) && FITTED_NAMES.includes(name)
  const isGiven = (name: string) =>
    name in earlyAssignments([flags.set]) || (name in earlyAssignments([inFile.set]) && !file?.scaled.includes(name))
  const names = schedulesOf(algorithm).flatMap((pair) => (isGiven(pair[1]) ? [] : pair))
  const asked = readSearch(given.search)
  return {
    ...local,
    ...(manifest?.averaging.rule === 'changes' && {
      averaging: { strategy: manifest.averaging.strategy, partner: manifest.averaging.partner, period: manifest.averaging.period },
    }),
    ...(names.length === 0 ? {} : { schedules: Object.fromEntries(names.map((name) => [name, values[name]!])) }),
    ...(adapts && { fitted: Object.fromEntries(Object.entries(values).filter(([name]) => isFitted(name))) }),
    ...(search !== undefined && 'value' in asked && asked.value === true ? { search: spaceText(search) } : {}),
  }
}

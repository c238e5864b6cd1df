/**
 * From `--set` to the complete hyperparameters of a new run: other libraries' names become ours, and what was given goes over the preset and the
 * defaults. Their ranges are checked by learn/hyperparameters.ts.
 */

import { algorithmNamed } from '../learn/algorithms/registry.ts'
import { OFF_POLICY } from '../learn/algorithms/rules.ts'
import type { HyperValue } from '../ports/learner-settings.ts'
import { assignedName, snakeCase } from '../util/advice.ts'
import type { Assigned } from './assignments.ts'
import type { Faults } from './faults.ts'

/** Settings of the network, by their names in Stable-Baselines3's `policy_kwargs`. */
export const POLICY_KWARGS: ReadonlyMap<string | null, string> = new Map([
  ['activation_fn', 'activation'],
  ['log_std_init', 'logStdInit'],
])

/**
 * Translates Stable-Baselines3's and CleanRL's names, and ours in snake_case, so that a manifest holds ours only. A name whose meaning differs is a fault that says what to
 * set instead; so are two names of one hyperparameter with different values. Without `faults`, these are left out silently. `assigned` comes from one
 * source: a flag overrides a file under any name.
 */
export function underOurNames(algorithm: string, assigned: Assigned, faults?: Faults): Assigned {
  const { hyperparameters: rules, unmatched = [] } = algorithmNamed(algorithm)
  const translated = new Map<string, { readonly typed: string; readonly value: HyperValue }>()
  for (const [typed, given] of Object.entries(assigned)) {
    // CleanRL's command line writes its names with hyphens.
    const theirs = Object.hasOwn(rules, typed) ? null : typed.replaceAll('-', '_')
    const instead = unmatched.find(({ names }) => theirs !== null && names.includes(theirs))
    if (instead !== undefined) {
      faults?.add(
        'hyperparameter',
        `${assignedName(`"${typed}"`)} has no counterpart with the same meaning in ${algorithm}: ${instead.about}.`,
      )
      continue
    }
    const all = Object.entries(rules)
    const [name, rule] = all.find(([, { sb3, cleanRl }]) => sb3 === theirs || cleanRl === theirs) ??
      all.find(([ours]) => snakeCase(ours) === theirs) ?? [POLICY_KWARGS.get(theirs) ?? typed]
    const values = rule?.theirValues ?? {}
    const value = Object.hasOwn(values, String(given)) ? values[String(given)]! : given
    const before = translated.get(name)
    if (before === undefined) translated.set(name, { typed, value })
    else if (before.value !== value) {
      const both = `${before.typed}=${assigned[before.typed]} and ${typed}=${given}`
      faults?.add('hyperparameter', `${assignedName(both)} give the hyperparameter ${name} two different values; keep one of them.`)
    }
  }
  return Object.fromEntries([...translated].map(([name, { value }]) => [name, value]))
}

/** Of a run's steps, so that a short run shows learning too. */
const MOST_SHARE_BEFORE_UPDATES = 0.1

/** A preset for a run that ends after `steps`: a long wait for the first update shrinks with it, down to the usual one. */
export function startingInTime(preset: Assigned, steps: number | undefined): Assigned {
  const most = Math.max(OFF_POLICY.learningStarts.initial, Math.floor((steps ?? Number.POSITIVE_INFINITY) * MOST_SHARE_BEFORE_UPDATES))
  return Number(preset.learningStarts) > most ? { ...preset, learningStarts: most } : preset
}

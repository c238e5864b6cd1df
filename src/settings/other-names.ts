/**
 * Translates Stable-Baselines3's and CleanRL's names in `--set` into ours, once, before anything reads them, so that a manifest holds ours only.
 * A name whose meaning differs is a fault that says what to set instead; so are two names of one hyperparameter with different values.
 */
import { algorithmNamed } from '../learn/algorithms/registry.ts'
import type { HyperValue } from '../ports/learner.ts'
import type { Assigned } from './assignments.ts'
import type { Faults } from './faults.ts'

/** `assigned` comes from one source: a flag overrides a file under any name. Without `faults`, what is at fault is left out silently. */
export function underOurNames(algorithm: string, assigned: Assigned, faults?: Faults): Assigned {
  const { hyperparameters: rules, unmatched = [] } = algorithmNamed(algorithm)
  const translated = new Map<string, { readonly typed: string; readonly value: HyperValue }>()
  for (const [typed, given] of Object.entries(assigned)) {
    // CleanRL's command line writes its names with hyphens.
    const theirs = Object.hasOwn(rules, typed) ? null : typed.replaceAll('-', '_')
    const instead = unmatched.find(({ names }) => theirs !== null && names.includes(theirs))
    if (instead !== undefined) {
      faults?.add('hyperparameter', `"${typed}" (--set) has no counterpart with the same meaning in ${algorithm}: ${instead.about}.`)
      continue
    }
    const [name, rule] = Object.entries(rules).find(([, { sb3, cleanRl }]) => sb3 === theirs || cleanRl === theirs) ?? [typed]
    const values = rule?.theirValues ?? {}
    const value = Object.hasOwn(values, String(given)) ? values[String(given)]! : given
    const before = translated.get(name)
    if (before === undefined) translated.set(name, { typed, value })
    else if (before.value !== value) {
      const both = `${before.typed}=${assigned[before.typed]} and ${typed}=${given}`
      faults?.add('hyperparameter', `${both} (--set) give the hyperparameter ${name} two different values; keep one of them.`)
    }
  }
  return Object.fromEntries([...translated].map(([name, { value }]) => [name, value]))
}

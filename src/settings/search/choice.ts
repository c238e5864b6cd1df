/**
 * Applies `--search` to a new run: it chooses the search space and turns averaging off. Settings that conflict with a search are faults.
 */

import { algorithmNamed } from '../../learn/algorithms/registry.ts'
import { hyperparameterMeant } from '../../learn/other-names.ts'
import { defaultSpace, namedRange, searchable, spaceFaults } from '../../learn/search/ranges.ts'
import type { SearchRange, SearchSpace } from '../../ports/search-space.ts'
import { assignedName, assignment, byCaller, flag } from '../../util/advice.ts'
import type { Assigned } from '../assignments.ts'
import { type Faults, hint } from '../faults.ts'
import type { GivenSettings } from '../flags.ts'
import { underOurNames } from '../hyperparameters.ts'
import type { NamedRanges } from './read.ts'

/** The flags about averaging and sharing experience, each with the values that change nothing, and that a search therefore accepts. */
const AVERAGING_FLAGS: Readonly<Record<string, readonly unknown[]>> = {
  cooperation: [],
  strategy: ['none'],
  expect: [],
  partner: ['all'],
  server: [],
  codec: [],
  period: [],
  outer: ['none'],
  moments: [],
  robust: [],
  'share-experience': ['none'],
}
const AVERAGING_ASSIGNMENTS: Readonly<Record<string, readonly unknown[]>> = { rateRule: ['none'], rateFrom: [], rateCap: [], shrink: [1] }

/** Whether this flag, or this name of `--set`, is about averaging and so has no effect with `--search`. */
export function isOfAveraging(name: string): boolean {
  return Object.hasOwn(AVERAGING_FLAGS, name) || Object.hasOwn(AVERAGING_ASSIGNMENTS, name)
}

/** Adapts the settings of a search so that its peers neither average nor share experience. `given` must hold no default values. */
export function withoutAveraging(given: GivenSettings, assigned: Assigned, faults: Faults): { given: GivenSettings; assigned: Assigned } {
  const excluded = (values: Readonly<Record<string, unknown>>, harmless: typeof AVERAGING_FLAGS) =>
    Object.keys(harmless).filter((name) => values[name] !== undefined && !harmless[name]!.includes(values[name]))
  const names = [
    ...excluded(given, AVERAGING_FLAGS).map((name) => flag(name)),
    ...excluded(assigned, AVERAGING_ASSIGNMENTS).map((name) => assignedName(name)),
  ]
  for (const name of names)
    faults.add(
      'usage',
      `${name} is for peers that average or share experience, and with ${flag('search')} each learns by itself; leave one out.`,
    )
  if (given.browsers === true)
    faults.add('usage', `${flag('browsers', true)} lets tabs take part, and a tab cannot search; leave it or ${flag('search')} out.`)
  if (typeof given.actors === 'number' && given.actors > 0)
    faults.add(
      'usage',
      `${flag('search')} needs ${flag('actors', 0)}: actor threads would keep another candidate's values; leave ${flag('actors')} out.`,
    )
  const others = <T extends object>(values: T) => Object.fromEntries(Object.entries(values).filter(([name]) => !isOfAveraging(name))) as T
  return {
    given: { ...others(given), strategy: 'none', outer: 'none', 'share-experience': 'none' },
    assigned: { ...others(assigned), rateRule: 'none' },
  }
}

/** Whether the algorithm can search all the requested hyperparameters. True if no search was requested. */
export function canSearch(algorithm: string, asked: GivenSettings['search']): boolean {
  if (!asked) return true
  const names = asked === true ? [] : asked.map(({ name }) => ourName(algorithm, name))
  return algorithmNamed(algorithm).search !== undefined && names.every((name) => searchable(algorithm).includes(name))
}

/** The search space for a new run. `fixed` lists the `--set` names that are not hyperparameters. */
export function chosenSpace(
  algorithm: string,
  hyperparameters: Assigned,
  asked: true | NamedRanges,
  fixed: readonly string[],
  faults: Faults,
): SearchSpace {
  const usual = defaultSpace(algorithm, hyperparameters)
  const before = faults.count
  const refuse = (reason: string) => faults.add('hyperparameter', `${flag('search')} cannot be used: ${reason}`)
  const { hyperparameters: rules, conversions = [], search } = algorithmNamed(algorithm)
  const space: Record<string, SearchRange> = asked === true ? { ...usual } : {}
  for (const { name: typed, ends } of asked === true || search === undefined ? [] : asked) {
    const name = ourName(algorithm, typed)
    const instead = conversions.find(({ names }) => names.includes(typed))
    if (instead !== undefined) refuse(`${typed} is not a hyperparameter of ${algorithm}: ${instead.about}`)
    else if (!Object.hasOwn(rules, name) && !fixed.includes(name) && !name.startsWith('env.'))
      refuse(`"${typed}" is not a hyperparameter of ${algorithm}; ${hint(hyperparameterMeant(name) ?? name, searchable(algorithm))}`)
    else if (!searchable(algorithm).includes(name))
      refuse(
        `${typed} cannot change during a run; fix it with ${byCaller({ shell: '--set', python: assignment(typed) })}, and search any of ${searchable(algorithm).join(', ')}`,
      )
    else if (Object.hasOwn(space, name)) refuse(`it names ${name} twice; keep one range`)
    else if (ends !== undefined) space[name] = namedRange(algorithm, name, ends)
    else if (usual[name] !== undefined) space[name] = usual[name]
    else refuse(`${name} has no default range; write ${typed}=LOW..HIGH`)
  }
  if (faults.count === before || Object.keys(space).length > 0) for (const fault of spaceFaults(algorithm, space)) refuse(fault)
  return space
}

/** Our name for a typed hyperparameter name. A trailing underscore is dropped, because Python writes `lambda_`. */
function ourName(algorithm: string, typed: string): string {
  return Object.keys(underOurNames(algorithm, [{ [typed.replace(/_$/, '')]: 0 }]))[0] ?? typed
}

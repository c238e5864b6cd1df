/**
 * Turns the values of `--set` into the complete hyperparameters of a new run. Other libraries' names are translated to ours, and given
 * values override the preset and the defaults. learn/hyperparameters.ts checks the ranges.
 */

import { schedulesOf } from '../learn/algorithms/finals.ts'
import { algorithmNamed } from '../learn/algorithms/registry.ts'
import type { HyperValue } from '../ports/learner-settings.ts'
import { assignedName, snakeCase } from '../util/advice.ts'
import { listed } from '../util/listed.ts'
import type { Origin } from './asked.ts'
import type { Assigned } from './assignments.ts'
import type { Faults } from './faults.ts'
import { conversionsOf } from './sb3/conversions.ts'
import { entryDefaults, isEntry, linearFrom } from './sb3/entry.ts'
import { membersOf } from './sb3/policy-kwargs.ts'

/**
 * The number of passes over the conversions, because a conversion may read the result of another. For example, n_envs and train_freq give
 * the update ratio, and that ratio is needed to convert the interval between target network updates.
 */
const CONVERSION_PASSES = 3

interface Context {
  readonly algorithm: string
  /** The values of all sources together, under the names that the user typed and, once translated, under Grapevine's names. */
  readonly given: Assigned
  readonly preset: Assigned
  /** If true, a plain number means a constant value without a schedule, as in Stable-Baselines3. */
  readonly isConstant: boolean
}

/** The faults found, and the settings that have no equivalent, each with advice on what to use instead. */
interface Refused {
  readonly faults: string[]
  readonly lacking: Map<string, string>
}

/**
 * Translates the settings of Stable-Baselines3, rl-zoo3 and CleanRL, and ours in snake_case, so that the run's manifest (the settings that
 * all peers share) holds only our names. Later `sets` override earlier ones under any name. All settings without an equivalent are reported
 * as one fault. It is also a fault if one set gives a hyperparameter different values under two names. Without `faults`, such settings are
 * dropped silently. `preset` holds the hyperparameters that apply if none is given.
 */
export function underOurNames(
  algorithm: string,
  sets: readonly Assigned[],
  faults?: Faults,
  preset: Assigned = {},
  origin?: Origin,
): Assigned {
  const isConstant = sets.some(isEntry)
  const all = isConstant ? [entryDefaults(algorithm, Object.assign({}, ...sets)), ...sets] : sets
  let ours: Assigned = {}
  let refused: Refused = { faults: [], lacking: new Map() }
  for (let pass = 0; pass < CONVERSION_PASSES; pass++) {
    const context = { algorithm, given: Object.assign({}, ...all, ours), preset, isConstant }
    refused = { faults: [], lacking: new Map() }
    ours = Object.assign({}, ...all.map((set) => translated(set, context, refused)))
  }
  for (const message of refused.faults) faults?.add('hyperparameter', message)
  const lacking = [...Map.groupBy(refused.lacking, ([, about]) => about)].map(
    ([about, same]) => `${same.map(([name]) => name).join(', ')} (${about})`,
  )
  if (lacking.length > 0)
    faults?.add(
      'hyperparameter',
      `These settings have no equivalent in ${algorithm}, so change them or leave them out: ${lacking.join('; ')}.${whereToDelete([...refused.lacking.keys()], sets, origin)}`,
    )
  return ours
}

/**
 * A sentence that gives the line of each of `names` that comes from the settings file, which is the first set. Empty if no name comes from
 * the file.
 */
function whereToDelete(names: readonly string[], [inFile = {}, ...later]: readonly Assigned[], origin: Origin | undefined): string {
  const lines = origin?.lines ?? {}
  const members = membersOf(inFile.policy_kwargs ?? null) ?? {}
  const places = names.flatMap((name) => {
    if (later.some((set) => Object.hasOwn(set, name))) return []
    if (Object.hasOwn(lines, name)) return `${name} in line ${lines[name]}`
    return Object.hasOwn(members, name) && 'policy_kwargs' in lines ? `${name} from policy_kwargs in line ${lines.policy_kwargs}` : []
  })
  return places.length === 0 ? '' : ` In ${origin?.path}, delete ${listed(places)}.`
}

function translated({ policy_kwargs = null, ...set }: Assigned, context: Context, { faults, lacking }: Refused): Assigned {
  const members = membersOf(policy_kwargs)
  if (members === null)
    faults.push(
      `${assignedName('policy_kwargs')} must be a dictionary of plain values, such as dict(net_arch=[64, 64], activation_fn=nn.ReLU); it is parsed, and never evaluated.`,
    )
  const found = new Map<string, { readonly from: string; readonly value: HyperValue }>()
  for (const [typed, given] of [...Object.entries(set), ...Object.entries(members ?? {})]) {
    const conversion = conversionsOf(context.algorithm).find(({ names }) => names.includes(theirName(typed)))
    const isRenamed = conversion === undefined && Object.hasOwn(set, typed)
    const ours = isRenamed ? renamed(context.algorithm, typed, given) : conversion?.convert?.(given, context.given, context.preset)
    if (ours) lacking.delete(typed)
    else lacking.set(typed, conversion?.why?.(given) ?? conversion?.about ?? 'in policy_kwargs')
    for (const [name, value = null] of Object.entries(ours ?? {})) {
      const [before, from] = [found.get(name), `${typed}=${given}`]
      if (before === undefined) found.set(name, { from, value })
      else if (before.value !== value)
        faults.push(`${assignedName(`${before.from} and ${from}`)} give the hyperparameter ${name} two different values; keep one of them.`)
    }
  }
  for (const [first, final] of context.isConstant ? schedulesOf(context.algorithm) : [])
    if (typeof found.get(first)?.value === 'number' && !found.has(final)) found.set(final, found.get(first)!)
  return Object.fromEntries([...found].map(([name, { value }]) => [name, value]))
}

/** Replaces hyphens with underscores, because CleanRL's command line writes its names with hyphens. */
function theirName(typed: string): string {
  return typed.replaceAll('-', '_')
}

/** Translates one setting to our name and value. A name that is not a hyperparameter is unchanged. */
function renamed(algorithm: string, typed: string, given: HyperValue): Assigned {
  const rules = algorithmNamed(algorithm).hyperparameters
  const theirs = Object.hasOwn(rules, typed) ? null : theirName(typed)
  const all = Object.entries(rules)
  const [name, rule] = all.find(([, { sb3, cleanRl }]) => sb3 === theirs || cleanRl === theirs) ??
    all.find(([ours]) => snakeCase(ours) === theirs) ?? [typed]
  const [, final = ''] = schedulesOf(algorithm).find(([first]) => first === name) ?? []
  const end = rules[final]
  if (end?.kind === 'number' && linearFrom(given) !== null) return { [name]: linearFrom(given), [final]: end.min }
  const values = rule?.theirValues ?? {}
  return { [name]: Object.hasOwn(values, String(given)) ? values[String(given)]! : given }
}

/** `preset` without the values that would override a `given` hyperparameter. */
export function yieldingTo(algorithm: string, given: Assigned, preset: Assigned): Assigned {
  const rules = algorithmNamed(algorithm).hyperparameters
  const replacing = Object.keys(given).flatMap((name) => rules[name]?.replacedBy ?? [])
  return Object.fromEntries(Object.entries(preset).filter(([name]) => !replacing.includes(name)))
}

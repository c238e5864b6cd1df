/**
 * Flags of every study:
 *
 *   --tasks A,B  --sides A,B  --peers 1,8   which rows to run
 *   --seeds N  --seed FIRST                 which seeds
 *   --results FILE                          keeps finished runs, so that the same command resumes; use a new file after changing the code
 *   --jobs N                                runs at a time: one per core, or 1 where a study measures times
 *   --svg FILE                              plots the curves, where the study has any
 *
 * These replace a study's own values, and are refused by a study that has no such value:
 *
 *   --algo  --env  --steps  --horizon  --eval-every  --episodes  --threshold  --limit SECONDS  --python  --fastest  --preset  --set KEY=VALUE
 *   --alone NAME=VALUE  --together NAME=VALUE   a flag for one peer, or for several: period=5, set.learningRate=0.001
 *   --vary NAME=A,B  --tries N                  repeats each task with every combination of such flags, or with N random ones
 */
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { combinations } from '../../../src/sim/compare/grid.ts'
import { seededRandom } from '../../../src/util/random.ts'
import { chosen, Misuse, numberOf } from '../../usage.ts'
import type { Flags, Run, Setup, Study } from './study.ts'

const TEXT = { type: 'string' } as const
const TEXTS = { type: 'string', multiple: true } as const
const OPTIONS = {
  ...{ tasks: TEXT, sides: TEXT, peers: TEXT, seeds: TEXT, seed: TEXT, results: TEXT, jobs: TEXT, svg: TEXT, tries: TEXT },
  ...{ algo: TEXT, env: TEXT, steps: TEXT, horizon: TEXT, 'eval-every': TEXT, episodes: TEXT, threshold: TEXT, limit: TEXT, python: TEXT },
  fastest: { type: 'boolean' },
  ...{ preset: TEXT, set: TEXTS, alone: TEXTS, together: TEXTS, vary: TEXTS },
} as const

type Values = ReturnType<typeof parseArgs<{ options: typeof OPTIONS }>>['values']
type Part = readonly [name: string, setup: Partial<Setup>]

export interface Plan {
  readonly rows: readonly { readonly task: string; readonly side: string; readonly runs: readonly (Run & Partial<Setup>)[] }[]
  /** Whether each side makes all its runs before the next begins. */
  readonly bySide?: boolean
  readonly jobs: number
  readonly results: string | undefined
  readonly svg: string | undefined
}

/** Throws Misuse, or parseArgs's error, for a flag that is wrong or that `study` has no use for. */
export function planStudy(study: Study, args: readonly string[]): Plan {
  const { values } = parseArgs({ args: [...args], options: OPTIONS })
  const first = integer('seed', values.seed ?? study.seeds.first, 0)
  const seeds = Array.from({ length: integer('seeds', values.seeds ?? study.seeds.count) }, (_, i) => first + i)
  const tasks = values.tasks?.split(',').flatMap((name) => study.groups?.[name] ?? name)
  const rows = selected('task', study.tasks, tasks ?? study.defaultTasks).flatMap(([task, ofTask]) =>
    variations(values).flatMap((varied) =>
      sidesOf(study, values)
        .filter(([side]) => study.applies?.(task, side) ?? true)
        .map(([side, ofSide]) => {
          const own = merged(study.setup, ofTask, ofSide)
          const setup = merged(own, givenFields(study, own, values), givenFlags(own, values, varied))
          const labels = Object.entries(varied).map((pair) => pair.join('='))
          return { task: [task || setup.env, ...labels].join(' ').trim(), side, runs: seeds.map((seed) => ({ ...setup, seed })) }
        }),
    ),
  )
  return {
    rows,
    bySide: study.isLight === true,
    jobs: integer('jobs', values.jobs ?? (study.isUntimed ? availableParallelism() : 1)),
    results: values.results,
    svg: values.svg,
  }
}

function selected(kind: 'task' | 'side', all: Study['tasks'], names: readonly string[] | undefined): readonly Part[] {
  if (names === undefined) return Object.entries(all ?? { '': {} })
  if (all === undefined) throw unused(`${kind}s`)
  return [...new Set(names.map((name) => chosen(`${kind}s`, kind, name, Object.keys(all))))].map((name) => [name, all[name]!])
}

function sidesOf(study: Study, values: Values): readonly Part[] {
  if (values.peers !== undefined && study.peers === undefined) throw unused('peers')
  const counts = values.peers?.split(',').map((text) => integer('peers', text)) ?? study.peers
  return selected('side', study.sides, values.sides?.split(',') ?? study.defaultSides).flatMap(([name, side]): Part[] =>
    counts === undefined || 'peers' in side ? [[name, side]] : counts.map((peers) => [`${name} peers=${peers}`.trim(), { ...side, peers }]),
  )
}

function variations({ vary = [], tries }: Values): readonly Flags[] {
  const all = [...combinations(assignments('vary', vary).map(([name, list]) => [name, list.split(',')]))]
  if (tries === undefined) return all
  const random = seededRandom('tries')
  return Array.from({ length: Math.min(all.length, integer('tries', tries)) }, () => all.splice(random.below(all.length), 1)[0]!)
}

function givenFields(study: Study, own: Partial<Setup>, values: Values): Partial<Setup> {
  const given: Record<string, unknown> = {}
  const take = (flag: keyof Values, among: object, read: () => unknown, field: string = flag) => {
    if (values[flag] === undefined) return
    if (!(field in among)) throw unused(flag)
    given[field] = read()
  }
  // A task with another environment or algorithm would be another task under its name.
  for (const flag of ['algo', 'env', 'python', 'fastest'] as const) take(flag, study.setup, () => values[flag])
  for (const flag of ['steps', 'horizon', 'episodes', 'limit'] as const) take(flag, own, () => integer(flag, values[flag]))
  take('eval-every', own, () => integer('eval-every', values['eval-every'], 0), 'evalEvery')
  take('threshold', own, () => numberOf(values, 'threshold'))
  return given
}

function givenFlags({ flags, peers = 1 }: Partial<Setup>, values: Values, varied: Flags): Partial<Setup> {
  const given = (['preset', 'set', 'alone', 'together', 'vary'] as const).find((flag) => values[flag] !== undefined)
  if (given === undefined) return {}
  if (flags === undefined) throw unused(given)
  const pairs = [
    ...(values.preset === undefined ? [] : [['preset', values.preset]]),
    ...assignments('set', values.set).map(([name, value]) => [`set.${name}`, value]),
    ...Object.entries(varied),
    ...(peers === 1 ? assignments('alone', values.alone) : assignments('together', values.together)),
  ]
  return { flags: Object.fromEntries(pairs) }
}

function merged(...parts: readonly Partial<Setup>[]): Partial<Setup> {
  const flags = parts.map((part) => part.flags).filter((each) => each !== undefined)
  return Object.assign({}, ...parts, flags.length === 0 ? {} : { flags: Object.assign({}, ...flags) })
}

function assignments(flag: string, texts: readonly string[] = []): (readonly [string, string])[] {
  return texts.map((text) => {
    const [, name, value] = /^([^=]+)=(.+)$/.exec(text) ?? []
    if (name === undefined || value === undefined) throw new Misuse(`--${flag} takes NAME=VALUE, not ${text}`)
    return [name, value]
  })
}

function integer(flag: string, value: unknown, least = 1): number {
  const number = numberOf({ [flag]: value }, flag)
  if (!Number.isInteger(number) || number < least) throw new Misuse(`--${flag} must be an integer of at least ${least}, not ${value}`)
  return number
}

function unused(flag: string): Misuse {
  return new Misuse(`This study has no use for --${flag}; leave it out`)
}

/**
 * Lists the runs of a comparison: every combination of its flags' values, for each number of peers and each seed. A single peer does not
 * average, so it runs only once per learning configuration. Runs are ordered by seed, so an interrupted comparison still covers every
 * configuration.
 */

import { hasPreset } from '../../learn/presets.ts'
import { chooseAlgorithm } from '../../settings/algorithm-choice.ts'
import { earlyAssignments } from '../../settings/assignments.ts'
import { MAX_SEED } from '../../settings/limits.ts'
import { hyperparametersIn } from '../../settings/new-run.ts'
import { yesOrNo } from '../../settings/readers.ts'
import { asksForSearch, readSearch } from '../../settings/search/read.ts'
import { readUntil } from '../../settings/until.ts'
import { asNumber, type Read, wholeNumber } from '../../settings/values.ts'
import { flag } from '../../util/advice.ts'
import { usageError } from '../../util/errors.ts'
import { MAX_NODES } from '../limits.ts'
import type { Cell } from './cell.ts'
import { DEFAULT_STEPS, EVALUATIONS_OF_A_RUN, MAX_CELLS, MAX_EPISODES, MAX_SEEDS } from './limits.ts'

/** The flags that affect how a peer learns. They apply to a single peer and to swarms alike. */
const LEARNING_FLAGS = ['preset']
/** The flags for how peers average. CONDITIONS lists those for the faults that peers face. Neither kind applies to a single peer. */
const SWARM_FLAGS = ['cooperation', 'strategy', 'partner', 'codec', 'period', 'robust', 'moments', 'outer', 'share-experience']
const CONDITIONS = ['mode', 'loss', 'latency', 'bandwidth', 'slow', 'unreachable', 'guests', 'hostile', 'scenario', 'update-time']

/** The flags that have an effect only on several peers. */
export const SEVERAL_PEERS_FLAGS = [...SWARM_FLAGS, ...CONDITIONS]

/** The given flags by name, as text. `set` and `vary` are lists of KEY=VALUE, and the libraries give a `Choice` for each of `vary`. */
export type Given = Readonly<Record<string, unknown>>

type Flags = Readonly<Record<string, string>>

/** A setting's name, and the values that are tried for it. */
export type Choice = readonly [string, readonly string[]]

/**
 * Lists the runs ("cells") of a comparison. `task` has the value of `--env`. Throws `usage` if one
 * of the comparison's own flags is invalid.
 */
export function gridOf(given: Given, task: { readonly env: string }): readonly Cell[] {
  const peers = peersOf(given)
  const seeds = seedsOf(given)
  const { steps, isTotal, solved, rate } = endOf(given.until)
  const every = read('eval-every', wholeNumber(given['eval-every'] ?? Math.ceil(steps / EVALUATIONS_OF_A_RUN), 1, steps))
  const episodes = episodesOf(given)
  const threshold = given.threshold === undefined ? null : asNumber(given.threshold)
  if (Number.isNaN(threshold)) throw usageError(`--threshold must be a number, not "${given.threshold}".`)
  if (threshold !== null && rate !== null)
    throw usageError('--threshold is a return, and --until success compares success rates; leave one out.')
  const choices = learningChoices(given)
  const common = {
    ...episodes,
    ...(given.deterministic === true && { greedy: true as const }),
    ...(solved ? {} : { whole: true as const, until: `${isTotal ? 'total' : 'steps'}=${steps}` }),
    threshold: solved ? (rate ?? threshold) : null,
    ...(rate === null ? {} : { ofSuccess: true as const }),
  }
  const stepsOf = (nodes: number) => (isTotal ? Math.ceil(steps / nodes) : steps)
  const cells: Cell[] = []
  for (const seed of seeds) {
    for (const algo of given.algo === undefined ? [usualAlgorithm(task.env, given, choices)] : list(given.algo)) {
      for (const study of combinations(choices)) {
        // The horizon is the step count at which schedules end. Set it to the run's length if the environment has no preset, or in a
        // hyperparameter search, which spreads its selections (where worse candidates copy better ones) over the horizon.
        const isSearch = asksForSearch(study.search)
        const hasHorizon = 'set.horizonSteps' in study || (hasPreset(algo, task.env) && !isSearch)
        const learning = (nodes: number): Flags => ({
          ...(hasHorizon ? {} : { 'set.horizonSteps': String(stepsOf(nodes)), ...(isSearch ? {} : { 'set.horizonCounts': 'peer' }) }),
          ...study,
        })
        const cell = (nodes: number, swarm: Flags): Cell => ({
          ...{ algo, env: task.env, nodes, seed, flags: { ...learning(nodes), ...swarm }, study: learning(1), steps: stepsOf(nodes) },
          // Keep the interval the same in total steps, because a swarm learns in fewer steps per peer than a single peer does.
          evalEvery: Math.ceil(every / nodes),
          ...common,
        })
        if (peers.includes(1)) cells.push(cell(1, {}))
        for (const swarm of combinations([...listed(given, SWARM_FLAGS), ...conditions(given)])) {
          for (const nodes of new Set(peers)) if (nodes > 1) cells.push(cell(nodes, swarm))
        }
        requireFewCells(cells.length)
      }
    }
  }
  return cells
}

/** The numbers of peers. With `--hosts` the default is one peer, so that the runs are ordinary ones. */
export function peersOf(given: Given): readonly number[] {
  return list(given.peers ?? (given.hosts === undefined ? '1,2,4' : 1)).map((text) => read('peers', wholeNumber(text, 1, MAX_NODES)))
}

export function seedsOf(given: Given): readonly number[] {
  const length = read('seeds', wholeNumber(given.seeds ?? 3, 1, MAX_SEEDS))
  const first = read('seed', wholeNumber(given.seed ?? 1, 0, MAX_SEED - length + 1))
  return Array.from({ length }, (_, i) => first + i)
}

export function episodesOf({ episodes }: Given): { readonly episodes?: number } {
  return episodes === undefined ? {} : { episodes: read('episodes', wholeNumber(episodes, 1, MAX_EPISODES)) }
}

/** The values of each setting that affects how a peer learns, apart from the algorithm. */
export function learningChoices(given: Given): readonly Choice[] {
  const sets = assignments('set', given.set).map(([name, value]): Choice => [`set.${name}`, [value]])
  const varied = variedIn(given).map((one): Choice => {
    const [name, values] = typeof one === 'string' ? assignments('vary', [one])[0]! : one
    return [`set.${name}`, typeof values === 'string' ? list(values) : [...new Set(values)]]
  })
  const [twice] = varied.find(([name], i) => [...sets, ...varied.slice(0, i)].some(([other]) => other === name)) ?? []
  if (twice !== undefined)
    throw usageError(`${twice.slice('set.'.length)} is varied, and also given a second time; leave one of the two out.`)
  return [...listed(given, LEARNING_FLAGS), ...searchesOf(given.search), ...sets, ...varied]
}

/** The values of `--vary`. */
export function variedIn({ vary = [] }: Given): readonly (string | Choice)[] {
  return vary as readonly (string | Choice)[]
}

export function requireFewCells(count: number): void {
  if (count > MAX_CELLS) throw usageError(`These are more than ${MAX_CELLS} runs; leave some values out.`)
}

/** The Cartesian product: every way to pick one value for each name. */
export function combinations(choices: readonly Choice[]): readonly Flags[] {
  return choices.reduce<readonly Flags[]>(
    (all, [name, values]) => all.flatMap((flags) => values.map((value) => ({ ...flags, [name]: value }))),
    [{}],
  )
}

function listed(given: Given, names: readonly string[]): readonly Choice[] {
  return names.flatMap((name) => (given[name] === undefined ? [] : [[name, list(given[name])] as const]))
}

/** Reads `--search`. Search ranges contain commas themselves, so only on/off values, as in `off,on`, are treated as a list. */
function searchesOf(value: unknown): readonly Choice[] {
  if (value === undefined) return []
  const said = list(value).map(yesOrNo)
  return [['search', said.every((one) => 'value' in one) ? [...new Set(said.map((one) => (one.value ? 'on' : 'off')))] : [String(value)]]]
}

/** Chooses one default algorithm for all runs, so that they differ only in what is being compared. */
function usualAlgorithm(environment: string, given: Given, choices: readonly Choice[]): string {
  const read = readSearch(given.search ?? false)
  const presets = given.preset === undefined ? [] : list(given.preset)
  const assigned = choices.flatMap(([name, values]) => (name.startsWith('set.') ? `${name.slice('set.'.length)}=${values[0]}` : []))
  const asked = { search: 'value' in read && read.value, preset: presets.length === 1 ? presets[0] : undefined }
  return chooseAlgorithm(environment, asked, [hyperparametersIn(earlyAssignments([assigned]))]).algorithm
}

function conditions(given: Given): readonly Choice[] {
  return CONDITIONS.flatMap((name) => (given[name] === undefined ? [] : [[name, [String(given[name])]] as const]))
}

/** The distinct values of a flag. A comma in brackets belongs to its value, as in `[64,64],[256]`. */
export function list(value: unknown): readonly string[] {
  const values = ['']
  let depth = 0
  for (const character of String(value)) {
    depth += Number('[({'.includes(character)) - Number('])}'.includes(character))
    if (character === ',' && depth <= 0) values.push('')
    else values[values.length - 1] += character
  }
  return [...new Set(values)]
}

function assignments(kind: 'set' | 'vary', value: unknown): readonly (readonly [string, string])[] {
  return (Array.isArray(value) ? value : []).map((text: string) => {
    const [, name, assigned] = /^([^=]+)=(.*)$/s.exec(text) ?? []
    if (name !== undefined && assigned !== undefined) return [name, assigned]
    throw usageError(`--${kind} must be ${kind === 'set' ? 'KEY=VALUE' : 'KEY=VALUE,VALUE'}, not "${text}".`)
  })
}

/**
 * Reads `--until`. With `isTotal`, the peers divide the steps among them. With `solved`, a run ends at a threshold, which is the success
 * rate `rate` if that is not null.
 */
function endOf(value: unknown): {
  readonly steps: number
  readonly isTotal: boolean
  readonly solved: boolean
  readonly rate: number | null
} {
  const until = read('until', readUntil(value ?? `steps=${DEFAULT_STEPS}`))
  if ('minutes' in until) {
    throw usageError('--until counts steps of each peer here, so that runs can be compared: steps=50k, or solved,steps=50k.')
  }
  const { kind, steps, total }: { readonly kind: string; readonly steps?: number; readonly total?: number } = until
  if (steps !== undefined && total !== undefined) throw usageError('--until takes either steps=N or total=N here; leave one out.')
  return {
    steps: steps ?? total ?? DEFAULT_STEPS,
    isTotal: total !== undefined,
    solved: kind === 'solved' || kind === 'success',
    rate: until.kind === 'success' ? until.rate : null,
  }
}

/** The value that was read for the flag `name`. Throws `usage` for a fault. */
export function read<T>(name: string, value: Read<T>): T {
  if ('value' in value) return value.value
  throw usageError(`${flag(name)} ${value.fault}.`)
}

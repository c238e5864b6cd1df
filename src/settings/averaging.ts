/** How the peers of a new run average, from its flags and defaults. Only a value that differs from its default counts as a choice. */

import { BROADCAST_PEERS } from '../average/limits.ts'
import { NO_OUTER_STEP, type OuterSettings } from '../average/outer.ts'
import type { CooperationRequest } from '../cooperation/types.ts'
import type { Task } from '../learn/task-plan.ts'
import type { MomentsPolicy } from '../ports/replica.ts'
import { assignedName, flag } from '../util/advice.ts'
import type { RateRule } from '../wire/manifest.ts'
import { type Assigned, assignedBetween, wholeAssignment } from './assignments.ts'
import { cooperationRequest, defaultShare } from './cooperation.ts'
import type { Faults } from './faults.ts'
import { FLAGS, RUN_FLAGS } from './flag-table.ts'
import type { GivenSettings } from './flags.ts'
import { withoutAveraging } from './search/choice.ts'

/** How the peers of a new run average, and what it is called. */
export interface AveragingChoice {
  readonly strategy: string
  /** The expected number of peers, if given. */
  readonly expect?: number
  readonly codec: string
  readonly robust: string
  /** null: the strategy's own. */
  readonly partner: string | null
  /** Of the strategy `server`: the peer that all others exchange with; null: the creator. */
  readonly server: string | null
  readonly period: number
  /** Relative consensus distance that peers keep by changing their periods; null: the period stays. */
  readonly periodTarget: number | null
  /** How the learning rate rises with the number of peers; null: not at all. */
  readonly rate: RateRule | null
  /** How many times smaller rollouts and batches get at most as the swarm grows; absent: they stay. */
  readonly shrink?: number | undefined
  readonly outer: OuterSettings
  /** The preset's `shrink`, which some ways of cooperating take; absent where one was given. */
  readonly presetShrink?: number | undefined
  readonly cooperation: CooperationRequest
  /** What a mix does to the optimiser's moments: nothing when absent. */
  readonly moments?: MomentsPolicy
  readonly seed: number
  readonly name: string
}

/** With most algorithms, eight peers tolerate twice the learning rate. */
export const DEFAULT_RATE_CAP = 2

/** Beyond these no swarm has been measured: a larger number is a mistyped one. */
const MAX_RATE_PEERS = 1_000
const MAX_RATE_CAP = 64
/** A larger divisor leaves nothing of a rollout. */
const MAX_SHRINK = 64

/** What helped a little in measurements at a period of 20 updates; 0.9 often broke them. */
const DEFAULT_OUTER_MOMENTUM = 0.5

/** With `--deterministic` the same command gives the same run, so the seed cannot be drawn. */
const DETERMINISTIC_SEED = 1

/** Partner rules that `broadcast` does not have. */
const RULES_OF_PAIRS: readonly string[] = ['random', 'matching', 'exponential', 'groups']

/** What the run has where nothing else is given. `target`: of --period auto. */
interface AveragingDefaults extends Pick<AveragingChoice, 'strategy' | 'period' | 'rate' | 'name'> {
  readonly target: number
  readonly shrink: number
}

/** A typed default is no choice. `ofRun`: defaults that depend on the run. The environment stays, since a training loop has none by default. */
export function withoutDefaults(given: GivenSettings, ofRun: Readonly<Record<string, unknown>> = {}): GivenSettings {
  const isDefault = (name: string, value: unknown) => name !== 'env' && (value === FLAGS[name]?.default || value === ofRun[name])
  return Object.fromEntries(Object.entries(given).filter(([name, value]) => !isDefault(name, value)))
}

export function averagingChoice(
  typed: GivenSettings,
  set: Assigned,
  task: Task | null,
  randomSeed: number,
  faults: Faults,
  defaults: AveragingDefaults,
): AveragingChoice {
  const chosen = withoutDefaults(typed, { period: defaults.period, 'share-experience': defaultShare(task) })
  const { given, assigned } = chosen.search && task !== null ? withoutAveraging(chosen, set, faults) : { given: chosen, assigned: set }
  const outerRate = assignedBetween('outerLearningRate', assigned, 0.01, 2, faults)
  const outerMomentum = assignedBetween('outerMomentum', assigned, 0, 0.99, faults)
  const target = assignedBetween('consensusTarget', assigned, 0.001, 1, faults)
  for (const name of ['outerLearningRate', 'outerMomentum'])
    if (name in assigned && given.outer !== 'nesterov') faults.add('usage', `${assignedName(name)} needs ${flag('outer', 'nesterov')}`)
  if ('consensusTarget' in assigned && given.period !== 'auto')
    faults.add('usage', `${assignedName('consensusTarget')} needs ${flag('period', 'auto')}`)
  const rate = rateRule(assigned, defaults.rate, faults)
  const shrink = wholeAssignment('shrink', assigned, 1, MAX_SHRINK, faults) ?? defaults.shrink
  const isUsualRate = rate?.from === defaults.rate?.from && rate?.cap === defaults.rate?.cap
  const changed = [...(isUsualRate ? [] : ['rateRule']), ...(shrink === defaults.shrink ? [] : ['shrink'])]
  return {
    cooperation: cooperationRequest(given, changed, task, faults),
    // A preset's strategy is tuned for few peers.
    strategy: given.strategy ?? ((given.expect ?? 0) > BROADCAST_PEERS ? 'auto' : (strategyNeeded(given) ?? defaults.strategy)),
    ...(given.expect === undefined ? {} : { expect: given.expect }),
    codec: given.codec ?? RUN_FLAGS.codec.default,
    robust: given.robust ?? RUN_FLAGS.robust.default,
    partner: given.partner ?? null,
    server: given.server ?? null,
    period: typeof given.period === 'number' ? given.period : defaults.period,
    periodTarget: given.period === 'auto' ? (target ?? defaults.target) : null,
    rate,
    ...(shrink > 1 ? { shrink } : {}),
    outer: given.outer === 'nesterov' ? { learningRate: outerRate ?? 1, momentum: outerMomentum ?? DEFAULT_OUTER_MOMENTUM } : NO_OUTER_STEP,
    ...(given.moments === undefined || given.moments === 'local' ? {} : { moments: given.moments }),
    seed: given.seed ?? (given.deterministic === true ? DETERMINISTIC_SEED : randomSeed),
    name: given.name ?? defaults.name,
  }
}

/** The strategy that a given partner or robust rule needs, whatever the size of the model; null: none in particular. */
function strategyNeeded({ partner, robust }: GivenSettings): string | null {
  if (partner === 'all' || robust === 'median' || robust === 'trimmed') return 'broadcast'
  return partner !== undefined && RULES_OF_PAIRS.includes(partner) ? 'pairwise' : null
}

/** The preset's, changed by --set; `rateRule=none` removes it, and `rateFrom` or `rateCap` alone turns it on. */
function rateRule(assigned: Assigned, preset: RateRule | null, faults: Faults): RateRule | null {
  const from = assignedBetween('rateFrom', assigned, 1, MAX_RATE_PEERS, faults)
  const cap = assignedBetween('rateCap', assigned, 1, MAX_RATE_CAP, faults)
  const rule = assigned.rateRule ?? (preset === null && from === undefined && cap === undefined ? 'none' : 'sqrt')
  if (rule !== 'sqrt' && rule !== 'none')
    faults.add('usage', `${assignedName('rateRule')} must be sqrt or none, not ${JSON.stringify(rule)}`)
  if (rule === 'none' && (from ?? cap) !== undefined)
    faults.add('usage', `${assignedName('rateFrom and rateCap')} make no sense with rateRule=none`)
  if (rule !== 'sqrt') return null
  return { rule, from: from ?? preset?.from ?? 1, cap: cap ?? preset?.cap ?? DEFAULT_RATE_CAP }
}

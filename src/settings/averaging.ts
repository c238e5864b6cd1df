/** How the peers of a new run average, from its flags and defaults. Only a value that differs from its default counts as a choice. */

import { BROADCAST_PEERS } from '../average/limits.ts'
import { NO_OUTER_STEP, type OuterSettings } from '../average/outer.ts'
import type { CooperationRequest } from '../cooperation/types.ts'
import type { Task } from '../learn/task.ts'
import type { MomentsPolicy } from '../ports/replica.ts'
import { assignedName, flag } from '../util/advice.ts'
import type { RateRule } from '../wire/manifest.ts'
import { type Assigned, assignedBetween, wholeAssignment } from './assignments.ts'
import { cooperationRequest, defaultShare } from './cooperation.ts'
import type { Faults } from './faults.ts'
import { FLAGS, RUN_FLAGS } from './flag-table.ts'
import type { GivenSettings } from './flags.ts'
import { withoutAveraging } from './search/choice.ts'

/** How the peers of a new run average, and the run's seed and name. */
export interface AveragingChoice {
  readonly strategy: string
  /** The expected number of peers, if given. */
  readonly expect?: number
  readonly codec: string
  readonly robust: string
  /** The rule by which a peer picks the peers that it averages with, or null for the strategy's default. */
  readonly partner: string | null
  /** With the strategy `server`, the peer with which all others exchange parameters. Null means the peer that created the run. */
  readonly server: string | null
  readonly period: number
  /**
   * The relative consensus distance (how far the replicas are apart) that peers maintain by adapting the number of updates between two
   * averaging rounds. If null, the period is fixed.
   */
  readonly periodTarget: number | null
  /** How the learning rate rises with the number of peers. Null means that the rate does not rise. */
  readonly rate: RateRule | null
  /** The largest factor by which rollouts and batches shrink as the swarm grows. If absent, they do not shrink. */
  readonly shrink?: number | undefined
  readonly outer: OuterSettings
  /** The preset's value for `shrink`, which only some kinds of cooperation apply. Absent if the user set `shrink`. */
  readonly presetShrink?: number | undefined
  readonly cooperation: CooperationRequest
  /** What an averaging step does to the optimiser's moments. If absent, they are left alone. */
  readonly moments?: MomentsPolicy
  readonly seed: number
  readonly name: string
}

/**
 * The default limit on the factor by which the learning rate rises with the number of peers. With most algorithms, eight peers tolerate
 * twice the learning rate.
 */
export const DEFAULT_RATE_CAP = 2

/**
 * The largest `rateFrom` (the number of peers above which the learning rate rises) and `rateCap` (the most that it is multiplied by). No
 * swarm has been measured beyond these, so a larger number is probably a typo.
 */
const MAX_RATE_PEERS = 1_000
const MAX_RATE_CAP = 64
/** The largest `shrink`. A larger divisor would leave nothing of a rollout. */
const MAX_SHRINK = 64

/**
 * The default momentum of `--outer nesterov`, the optimiser step that follows averaging. It helped a little in measurements at a period of
 * 20 updates, whereas 0.9 often broke training.
 */
const DEFAULT_OUTER_MOMENTUM = 0.5

/** The default seed with `--deterministic`. The same command must give the same run, so the seed cannot be random. */
const DETERMINISTIC_SEED = 1

/** The partner rules that need the strategy `pairwise`, because `broadcast` does not support them. */
const RULES_OF_PAIRS: readonly string[] = ['random', 'matching', 'exponential', 'groups']

/** The run's defaults for averaging. `target` is the consensus distance for `--period auto`. */
interface AveragingDefaults extends Pick<AveragingChoice, 'strategy' | 'period' | 'rate' | 'name'> {
  readonly target: number
  readonly shrink: number
}

/**
 * Removes the settings that equal their defaults, because giving a default must change nothing. `ofRun` has the defaults that depend on the
 * run. `env` is always kept, because a custom training loop has no default environment.
 */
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
    strategy: given.strategy ?? defaultStrategy(given, defaults.strategy),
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

function defaultStrategy(given: GivenSettings, ofPreset: string): string {
  if (given.cooperation === 'gossip') return strategyNeeded(given) ?? 'auto'
  // A preset's strategy is tuned for few peers, so it is not used if many peers are expected.
  return (given.expect ?? 0) > BROADCAST_PEERS ? 'auto' : (strategyNeeded(given) ?? ofPreset)
}

/** The strategy that the given partner rule or robust rule requires, whatever the model's size. Returns null if any strategy will do. */
function strategyNeeded({ partner, robust }: GivenSettings): string | null {
  if (partner === 'all' || robust === 'median' || robust === 'trimmed') return 'broadcast'
  return partner !== undefined && RULES_OF_PAIRS.includes(partner) ? 'pairwise' : null
}

/**
 * The preset's rule for raising the learning rate with the number of peers, as changed by --set. `rateRule=none` removes the rule, and
 * `rateFrom` or `rateCap` alone turns the rule on.
 */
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

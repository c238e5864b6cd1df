/**
 * Plays several policies and rules on the same episodes, in each of several situations, and compares each with the first. Everything that
 * can be refused without playing is refused first.
 */

import { infoMetrics } from '../envs/contract/infos/metrics.ts'
import { withoutFitOptions } from '../envs/contract/options/fit.ts'
import { withoutMaxRows } from '../envs/contract/options/max-rows.ts'
import type { Options } from '../envs/contract/options/options.ts'
import type { BrokenRule } from '../learn/evaluate/broken.ts'
import { playedEpisodes } from '../learn/evaluate/evaluation.ts'
import { certainGain } from '../learn/evaluate/gain.ts'
import { requirePlayable } from '../learn/evaluate/instances.ts'
import type { EvaluationProgress } from '../learn/evaluate/options.ts'
import { interruptible } from '../platform/node/interrupts.ts'
import type { Difference, EvaluationRow, EvaluationTable } from '../ports/evaluation-table.ts'
import type { Outcome } from '../ports/evaluator.ts'
import type { PolicyFacts, PolicyFile } from '../ports/policy.ts'
import { assignment } from '../util/advice.ts'
import { usageError } from '../util/errors.ts'
import { sortedJson } from '../util/sorted-json.ts'
import { errorOf, intervalOf, sampleOf } from '../util/statistics.ts'
import { engineFor, evaluatePolicy, type PlayedPolicy, type PolicyEvaluation } from './evaluate-policy.ts'
import { type EnvironmentChoice, playedHere } from './played-environment.ts'

/** `isStored` is as in `playedEnvironment`. A `rule` must have been loaded in this thread. */
export type Entrant = { readonly name: string } & ({ readonly policy: PolicyFile; readonly isStored: boolean } | { readonly rule: string })

export interface Situation {
  /** The options that vary, as the table shows them. */
  readonly shown: EvaluationRow['situation']
  readonly choice: EnvironmentChoice
}

export interface Tournament {
  readonly episodes: number
  readonly seed: number
  readonly nEnvs?: number | undefined
  readonly broken: BrokenRule
  /** The module of a custom network. */
  readonly network?: string | null | undefined
  isGreedy(facts: PolicyFacts): boolean
  warn(message: string): void
  readonly progress?: EvaluationProgress
}

/** The options that only say how the instances are run. */
const PLACING = ['python', 'processes', 'startTimeoutMs', 'stepTimeoutMs']

/** The first entrant is the baseline. Throws `usage`, `rule`, and the errors of `playedHere` and `evaluatePolicy`. */
export async function evaluatePlayers(
  entrants: readonly Entrant[],
  situations: readonly Situation[],
  how: Tournament,
): Promise<Omit<EvaluationTable, 'text'>> {
  const { episodes, seed, nEnvs, broken } = how
  const twice = entrants.find(({ name }, i) => entrants.findIndex((other) => other.name === name) < i)
  if (twice !== undefined) throw usageError(`Two players are called ${twice.name}; give each once, or under another name.`)
  const warned = new Set<string>()
  const warnOnce = (message: string): void => {
    if (!warned.has(message)) how.warn(message)
    warned.add(message)
  }
  const placed = situations.map((situation) => placedIn(situation, entrants, warnOnce))
  const rows: EvaluationRow[] = []
  for (const [i, { shown }] of situations.entries()) {
    const played = new Map<Entrant, PolicyEvaluation>()
    // A rule that fails does so before any policy has spent the user's time.
    for (const entrant of entrants.toSorted((a, b) => Number('rule' in b) - Number('rule' in a))) {
      const policy = placed[i]!.get(entrant)!
      const engine = await engineFor(policy.facts, policy.facts.network.own ? how.network : null)
      const what = [entrant.name, ...Object.entries(shown).map((pair) => pair.join('='))].join(', ')
      const progress: EvaluationProgress = (now) => how.progress?.(now, what)
      const rule = 'rule' in entrant ? entrant.rule : undefined
      const play = { episodes, seed, nEnvs, broken, rule, deterministic: how.isGreedy(policy.facts), progress }
      const evaluation = interruptible(() => evaluatePolicy(policy, engine, play))
      // Repeats are the environment's, while episodes are cut or broken for one player in one situation.
      for (const { code, message } of evaluation.warnings) warnOnce(code === 'evaluation_repeats' ? message : `${what}: ${message}`)
      played.set(entrant, evaluation)
    }
    const baseline = played.get(entrants[0]!)!
    rows.push(...entrants.map((entrant) => rowOf(entrant, shown, played.get(entrant)!, baseline)))
  }
  return { episodes, seed, baseline: entrants[0]!.name, rows }
}

/** Each entrant's policy in the situation's environment. A rule plays where the first policy does. */
function placedIn({ shown, choice }: Situation, entrants: readonly Entrant[], warn: Tournament['warn']): Map<Entrant, PlayedPolicy> {
  const placed = new Map<Entrant, PlayedPolicy>()
  for (const entrant of entrants) {
    if ('rule' in entrant) continue
    const { played, differences } = playedHere(entrant.policy, { ...choice, needsArguments: true }, entrant.isStored)
    // That a varied option differs from training is the user's intent.
    const unasked = differences.filter((clause) => !Object.keys(shown).some((name) => clause.includes(name)))
    if (unasked.length > 0) warn(`The environment differs from the training of ${entrant.name}: ${unasked.join('; ')}.`)
    placed.set(entrant, played)
  }
  const [first, ...others] = placed
  if (first === undefined) throw usageError('A rule is evaluated beside a policy, whose environment it plays; name at least one policy.')
  for (const [{ name }, other] of others) requireSameEnvironment([first[0].name, first[1]], [name, other])
  const { id, options } = first[1].facts.environment
  for (const entrant of entrants) {
    if (!('rule' in entrant)) continue
    requirePlayable(entrant.rule, id, options)
    placed.set(entrant, first[1])
  }
  return placed
}

/** Each policy inherits the options of its own training, so two policies could play different environments. */
function requireSameEnvironment(...both: readonly [name: string, policy: PlayedPolicy][]): void {
  const [one, other] = both.map(([, { facts }]) => facts.environment) as [PolicyFacts['environment'], PolicyFacts['environment']]
  const names = `${both[0]![0]} and ${both[1]![0]}`
  if (one.id !== other.id) throw usageError(`${names} were trained in ${one.id} and ${other.id}; name the environment in which both play.`)
  const own = (options: Options): Options => withoutFitOptions(withoutMaxRows(options))
  const differing = Object.keys({ ...own(one.options), ...own(other.options) }).find(
    (name) => !PLACING.includes(name) && sortedJson(one.options[name]) !== sortedJson(other.options[name]),
  )
  if (differing === undefined) return
  throw usageError(
    `${names} were trained with different values of ${differing}; choose the one for both, with ${assignment(`env.${differing}`, 'VALUE')}.`,
  )
}

function rowOf(entrant: Entrant, situation: Situation['shown'], own: PolicyEvaluation, baseline: PolicyEvaluation): EvaluationRow {
  const { mean, deviation: std, returns, sampled, outcomes } = own
  return {
    ...{ player: entrant.name, situation, actions: 'rule' in entrant ? 'rule' : sampled ? 'sampled' : 'greedy' },
    ...{ mean, std, error: errorOf({ mean, std, count: returns.length }), ...infoMetrics(own) },
    ...playedEpisodes(own),
    difference: own === baseline ? null : differenceOf(outcomes, baseline.outcomes),
  }
}

function differenceOf(own: readonly (Outcome | null)[], baseline: readonly (Outcome | null)[]): Difference {
  const pairs = own.flatMap((ours, episode) => (ours && baseline[episode] ? [[ours, baseline[episode]] as const] : []))
  const gains = sampleOf(pairs.map(([ours, theirs]) => ours.value - theirs.value))
  const [low, high] = intervalOf(gains) ?? [null, null]
  const leads = (of: readonly (readonly [Outcome, Outcome])[]) =>
    (intervalOf(sampleOf(of.map((pair) => certainGain(...pair))))?.[0] ?? 0) > 0
  const verdict = leads(pairs) ? 'better' : leads(pairs.map(([ours, theirs]) => [theirs, ours])) ? 'worse' : 'unclear'
  return { mean: gains.mean, low, high, verdict }
}

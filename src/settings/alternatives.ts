/**
 * The run that a command creates also depends on things outside the command: an initial policy can switch its algorithm or rule out
 * hindsight replay, and the step budget selects its preset. This file derives those alternative runs.
 */

import { OFFSETS } from '../envs/contract/options/offsets.ts'
import { ALGORITHM_OF_HEAD, algorithmNamed, DEFAULT_ALGORITHM } from '../learn/algorithms/registry.ts'
import { CLASSIC_PRESET, MODERN_PRESET, preset } from '../learn/presets.ts'
import { planTask } from '../learn/task-plan.ts'
import type { NetworkSpec } from '../ports/model.ts'
import type { Architecture } from '../ports/tensors.ts'
import { GrapevineError } from '../util/errors.ts'
import type { Assigned } from './assignments.ts'
import { withoutDefaults } from './averaging.ts'
import { Faults } from './faults.ts'
import type { GivenSettings } from './flags.ts'
import { givenHindsight, obstacleText, wrapperObstacle } from './hindsight-choice.ts'
import { type NewRun, proposeRun } from './new-run.ts'

/**
 * Switches the run to the algorithm that trained its initial policy, if the user has named no algorithm and the settings allow the switch.
 */
export function forPolicy(newRun: NewRun, { own, heads }: NetworkSpec): NewRun {
  const [algorithm] = heads.flatMap(({ name }) => ALGORITHM_OF_HEAD[name] ?? [])
  if (own !== undefined || newRun.reason === 'goals') return newRun
  const isOffPolicy = Object.values(ALGORITHM_OF_HEAD).includes(newRun.algorithm)
  const wanted = algorithm ?? (isOffPolicy ? DEFAULT_ALGORITHM : newRun.algorithm)
  return (wanted !== newRun.algorithm && withAlgorithm(newRun, wanted, 'policy')) || newRun
}

/** Turns hindsight replay off if the run's initial policy rules it out. Throws `hindsight` if the user asked for hindsight replay. */
export function forGoalPolicy(newRun: NewRun, source: Architecture): NewRun {
  if (newRun.reason !== 'goals') return newRun
  const isOffPolicy = source.network.heads.some(({ name }) => name === 'logStd' || name === 'advantage')
  const isChosen = newRun.asked.given.algo !== undefined || givenHindsight(newRun.asked) === true
  const obstacle =
    isOffPolicy || isChosen
      ? wrapperObstacle({ ...newRun, source })
      : `it needs ${newRun.algorithm} here, and another algorithm trained the initial policy`
  if (obstacle === null) return newRun
  const other = withoutHindsight(newRun)
  if (other === null) throw new GrapevineError('hindsight', 'local', obstacleText('not possible', obstacle))
  return { ...forPolicy(other, source.network), hindsightWarning: obstacleText('off', obstacle) }
}

/** The run without hindsight replay, or null unless hindsight replay was chosen by default. */
function withoutHindsight(newRun: NewRun): NewRun | null {
  if (newRun.reason !== 'goals' || givenHindsight(newRun.asked) !== undefined) return null
  return withAssigned(newRun, { hindsight: false })
}

function withAssigned(newRun: NewRun, assigned: Assigned): NewRun | null {
  return proposedWith({ ...newRun, asked: { ...newRun.asked, sets: [...newRun.asked.sets, assigned] } }, {})
}

function withAlgorithm(newRun: NewRun, algo: string, reason: NewRun['reason']): NewRun | null {
  const given = withoutDefaults(newRun.asked.given)
  if ((given.algo ?? given.preset) !== undefined) return null
  // Do not switch if the user gave a network, wrappers or a rollout length. The other algorithm would accept them, but they were written
  // for PPO.
  if (newRun.network !== undefined || newRun.wrappers !== undefined) return null
  const { rolloutLength } = algorithmNamed(algo).hyperparameters
  if (newRun.given?.includes('rolloutLength') && newRun.hyperparameters.rolloutLength !== rolloutLength?.initial) return null
  const other = proposedWith(newRun, { algo })
  return other && { ...other, reason }
}

/**
 * Lists how an existing run differs from what a command describes. The list is empty if the command could have created that run, given
 * another budget or initial policy. Otherwise it has the differences from the closest of those runs that uses `algorithm`.
 */
export function fewestDifferences(newRun: NewRun, algorithm: string, differences: (described: NewRun) => string[]): string[] {
  const found = differences(newRun)
  if (found.length === 0) return found
  // The stored run may use an off-policy algorithm that the command does not name, because an initial policy selected it.
  const isChosen = newRun.reason === 'general' && Object.values(ALGORITHM_OF_HEAD).includes(algorithm)
  const ofPolicy = isChosen ? withAlgorithm(newRun, algorithm, 'general') : null
  const isUnnamed = withoutDefaults(newRun.asked.given).preset === undefined
  // A run with the plain preset continues without the command naming that preset.
  const classic = isUnnamed ? proposedWith(newRun, { preset: CLASSIC_PRESET }) : null
  // The step budget selects between the tuned and the general preset, and the command that created the run may have had another budget.
  const isByBudget = isUnnamed && preset(newRun.algorithm, newRun.environment).leastSteps !== undefined
  const budgeted = isByBudget
    ? proposedWith(newRun, { algo: newRun.algorithm, preset: newRun.adapts ? CLASSIC_PRESET : MODERN_PRESET })
    : null
  const alike = [newRun, ofPolicy, classic, budgeted, withoutHindsight(newRun)].flatMap((other) =>
    other?.algorithm === algorithm ? [differences(other)] : [],
  )
  return alike.sort((one, other) => one.length - other.length)[0] ?? found
}

/** The run that the command would create with `flags` added, or null if that would be refused. */
function proposedWith({ asked, seed, survey, network }: NewRun, flags: GivenSettings): NewRun | null {
  const faults = new Faults([])
  const { newRun } = proposeRun({ ...asked, given: { ...asked.given, ...flags } }, seed, faults)
  const environmentOptions = { ...newRun.environmentOptions, ...(survey?.offsets && { [OFFSETS]: survey.offsets }) }
  const other = { ...newRun, environmentOptions, asked, ...(survey === undefined ? {} : { survey }) }
  const like = faults.count === 0 ? faults.try(() => planTask(other).network) : undefined
  if (like === undefined) return null
  if (network?.own === undefined) return other
  // A custom model takes its initial standard deviation from the preset.
  return { ...other, network: { ...network, vectors: network.vectors.length === 0 ? [] : like.vectors } }
}

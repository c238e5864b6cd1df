/** What `--share-experience` and `--outer`, or their absence, ask of a new run: a way of working together, or that one is chosen (peer/sharing/choice.ts). */

import { BROADCAST_PEERS } from '../average/limits.ts'
import { sourceOf } from '../envs/source.ts'
import type { AlgorithmDefinition } from '../learn/algorithms/definition.ts'
import { algorithmNamed, algorithmsWith } from '../learn/algorithms/registry.ts'
import { DEFAULT_PRESET, hasPreset } from '../learn/presets.ts'
import { hasMemory, type Task } from '../learn/task-plan.ts'
import { modeOfShare, NO_SHARING, type SharingMode } from '../peer/sharing/mode.ts'
import { flag } from '../util/advice.ts'
import { listed } from '../util/listed.ts'
import { MAX_ROUND_PEERS } from '../wire/rounds/limits.ts'
import type { Assigned } from './assignments.ts'
import type { Faults } from './faults.ts'
import type { GivenSettings } from './flags.ts'

/** The mode that is given outright; none where `auto` has yet to choose. */
export function givenSharing({ 'share-experience': asked }: GivenSettings): SharingMode {
  return typeof asked === 'number' ? modeOfShare(asked) : NO_SHARING
}

/**
 * Whether a run without the flag gets `auto`: where its algorithm's definition says so. Not in a built-in environment with a preset, whose steps
 * take microseconds: timing them would only delay the start.
 * Not where its creator chose how peers average or expects many, nor where timing must not change the run.
 */
export function isAutoByDefault(task: Task, given: GivenSettings): boolean {
  const { strategy, period, expect = 1, deterministic, network } = given
  const isFast = sourceOf(task.environment).kind === 'builtin' && hasPreset(task.algorithm, task.environment)
  const couldPay = algorithmNamed(task.algorithm).sharing?.automatic === true && !isFast
  const isChosen = given['share-experience'] !== undefined || strategy !== undefined || period !== undefined || expect > BROADCAST_PEERS
  return couldPay && !isChosen && given.outer !== 'auto' && deterministic !== true && network === undefined && !hasMemory(task)
}

export type RoundsRequest = 'asked' | 'default'

/** Who gives one of these has chosen how peers average. */
const AVERAGING_FLAGS = ['strategy', 'partner', 'server', 'period', 'codec', 'robust', 'moments', 'outer'] as const
const AVERAGING_ASSIGNMENTS = ['shrink', 'rateRule', 'rateFrom', 'rateCap']

/** Rounds with a common start: with `--outer auto`, and by default unless the creator chose how peers average, or expects more than a round has. */
export function roundsRequest(
  given: GivenSettings,
  assigned: Assigned,
  { id, changes }: Pick<AlgorithmDefinition, 'id' | 'changes'>,
  faults: Faults,
): { readonly rounds?: RoundsRequest } {
  if (given.outer === 'auto') {
    const needs = (what: string) => faults.add('usage', `${flag('outer', 'auto')} takes rounds with a common start, which need ${what}.`)
    if (changes !== 'differ')
      needs(`${listed(algorithmsWith((other) => other.changes === 'differ'))}; with ${id}, choose ${flag('outer', 'none')}`)
    if (!['auto', 'broadcast', 'pairwise'].includes(given.strategy ?? 'auto'))
      needs(`${flag('strategy', 'broadcast')} or pairwise beside them`)
    if ((given['share-experience'] ?? 'none') !== 'none') needs(`each peer's own rollouts; leave ${flag('share-experience')} out`)
    if ((given.moments ?? 'local') !== 'local') needs(`each peer's own optimiser moments; leave ${flag('moments')} out`)
    return { rounds: 'asked' }
  }
  const isChosen =
    AVERAGING_FLAGS.some((name) => given[name] !== undefined) ||
    AVERAGING_ASSIGNMENTS.some((name) => name in assigned) ||
    (given.preset ?? DEFAULT_PRESET) !== DEFAULT_PRESET
  return changes === 'differ' && !isChosen && (given.expect ?? 1) <= MAX_ROUND_PEERS ? { rounds: 'default' } : {}
}

/** What `--share-experience`, or its absence, asks of a new run: a mode, or that one is chosen by timing the environment (peer/sharing/choice.ts). */
import { BROADCAST_PEERS } from '../average/limits.ts'
import { sourceOf } from '../envs/source.ts'
import { algorithmNamed } from '../learn/algorithms/registry.ts'
import { hasPreset } from '../learn/presets.ts'
import { hasMemory, type Task } from '../learn/task-plan.ts'
import { modeOfShare, NO_SHARING, type SharingMode } from '../peer/sharing/mode.ts'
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
  return couldPay && !isChosen && deterministic !== true && network === undefined && !hasMemory(task)
}

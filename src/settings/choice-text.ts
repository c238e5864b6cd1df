/** What was chosen for a new run, and why, as `start`, `--dry-run` and `train` say it. */

import { DEFAULT_ALGORITHM } from '../learn/algorithms/registry.ts'
import { DEFAULT_PRESET, hasPreset } from '../learn/presets.ts'
import { presetSubject } from '../learn/trial-plan.ts'
import type { LayerSpec, NetworkSpec } from '../ports/model.ts'
import { flag } from '../util/advice.ts'
import type { NewRun } from './new-run.ts'
import { isEntry } from './sb3/entry.ts'

export interface ChoiceText {
  readonly algorithm: string
  /** The preset and the policy's network. */
  readonly settings: string
}

export function choiceText(newRun: NewRun, network: NetworkSpec): ChoiceText {
  return { algorithm: `${newRun.algorithm}, ${reasonText(newRun)}`, settings: `${settingsText(newRun)}; ${networkText(network)}` }
}

function reasonText({ reason, survey, asked }: NewRun): string {
  if (reason !== 'goals' && asked.sets.some(isEntry))
    return asked.given.algo === undefined ? 'the default for an entry of rl-zoo3' : 'as given'
  return {
    given: 'as given',
    best_result: 'whose preset has the best measured return here, or ties for it',
    general: 'the default for an environment without a preset',
    classic: 'the default of earlier releases',
    settings: 'since the usual algorithm does not accept the given settings',
    goals: 'with hindsight replay, since the environment has goals and compute_reward',
    policy: 'which trained the initial policy',
    slow_steps: `which needs fewer steps, since each takes ${Math.round(survey?.stepMs ?? 0)} ms (${flag('algo', DEFAULT_ALGORITHM)} uses less CPU time)`,
  }[reason]
}

function settingsText(newRun: NewRun): string {
  const { sets, origin } = newRun.asked
  const { id, insteadOf } = origin?.entry ?? {}
  const base = newRun.isEntry ? "Stable-Baselines3's defaults" : presetText(newRun)
  if (id === undefined) return sets.some(isEntry) ? `the given entry, over ${base}` : base
  const instead = insteadOf === undefined ? '' : `, which has none named ${insteadOf}`
  return `the entry ${id} of ${origin?.path.replace(/^.*[\\/]/, '')}${instead}, over ${base}`
}

function presetText({ algorithm, environment, environmentOptions, preset = DEFAULT_PRESET, adapts, horizonSteps }: NewRun): string {
  if (adapts) return `adaptive defaults for ${horizonSteps.toLocaleString('en-US')} steps`
  if (preset !== DEFAULT_PRESET) return `preset ${preset}`
  return hasPreset(algorithm, presetSubject(environment, environmentOptions)) ? 'tuned preset' : 'general defaults'
}

function networkText({ own, parts = [], torso, heads, memory }: NetworkSpec): string {
  if (own !== undefined) return `custom model ${own.id}`
  const layers: LayerSpec[] = [...parts.flatMap((part) => part.layers), ...torso, ...(heads[0]?.layers ?? [])]
  const sizes = {
    CNN: layers.flatMap((layer) => (layer.kind === 'conv' ? layer.filters : [])),
    MLP: layers.flatMap((layer) => (layer.kind === 'dense' ? layer.units : [])),
    GRU: memory === undefined ? [] : [memory],
  }
  const named = Object.entries(sizes).flatMap(([kind, each]) => (each.length === 0 ? [] : `${kind} ${each.join('-')}`))
  return named.join(', ') || 'linear policy'
}

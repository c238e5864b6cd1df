/** Explains what was chosen for a new run and why, for `start`, `--dry-run` and `train`. */

import { describedVector } from '../envs/rehearsal/fit/described.ts'
import { criticOnlyParts } from '../envs/wrappers/critic-only.ts'
import { wrapFor } from '../envs/wrappers/upgrade-images.ts'
import { actionsIn } from '../learn/defaults/history.ts'
import { type Planned, suggestedAlgorithm } from '../learn/defaults/slow-steps.ts'
import { isConvolutional } from '../learn/networks/pictures.ts'
import { hasTables, isFlatCopy } from '../learn/networks/tables.ts'
import { CLASSIC_PRESET, DEFAULT_PRESET, hasPreset } from '../learn/presets.ts'
import { presetSubject } from '../learn/trial-plan.ts'
import type { Horizon } from '../ports/learner-settings.ts'
import type { HeadSpec, LayerSpec, NetworkSpec, PartSpec } from '../ports/model.ts'
import type { Architecture } from '../ports/tensors.ts'
import { assignedName, assignment, flag } from '../util/advice.ts'
import type { NewRun } from './new-run.ts'
import { observationText } from './observation-text.ts'
import { isEntry } from './sb3/entry.ts'

export interface ChoiceText {
  readonly algorithm: string
  /** The preset and the policy's network. */
  readonly settings: string
  /** How each part of the observation is read. Absent for a single vector. */
  readonly observation?: string
  /** Says when the learning rate reaches its final value. Present only for a run with a time limit. */
  readonly schedule?: string
}

function criticText(wrappers: Architecture['wrappers']): string {
  const names = criticOnlyParts(wrappers).map(({ name }) => name)
  return names.length === 0 ? '' : `; only the critic reads ${names.join(', ')}`
}

function rangeText({ wrappers, network }: Architecture, { survey }: NewRun): string {
  if (wrappers.some(({ id }) => id === 'boundAction')) return '; actions stay within the bounds with which the initial policy was trained'
  const reach = network.usefulRange ? survey?.reach : wrappers.find(({ id }) => id === 'rescaleAction')?.options.reach
  if (reach === undefined) return ''
  const within = Array.isArray(reach) ? `[${reach.map((one) => one ?? 'any distance').join(', ')}]` : reach
  return `; exploration begins within ${within} of the action nearest to 0, since wider random actions scored far worse (${network.usefulRange ? flag('preset', CLASSIC_PRESET) : assignedName('logStdInit')} explores the whole range)`
}

function historyText({ wrappers }: Architecture, { survey, actionHistory }: NewRun): string {
  const actions = actionsIn(wrappers)
  if (actions === 0) return ''
  const why =
    actionHistory === undefined && survey?.delay
      ? `, since no observation shows an action that soon (${assignment('actionHistory', 0)} turns that off)`
      : ''
  return `; the policy also sees its last ${actions === 1 ? 'action' : `${actions} actions`}${why}`
}

function suggestionText({ reason, survey }: NewRun, plan: Planned): string {
  const suggested = suggestedAlgorithm(plan, survey?.stepMs)
  if (reason !== 'general' || !survey || suggested === undefined) return ''
  return `; a step takes ${Math.round(survey.stepMs)} ms, so also try ${flag('algo', suggested)}, which often needs a quarter of the steps, but fails more often`
}

export function choiceText(newRun: NewRun, plan: Architecture & Planned): ChoiceText {
  const { network, wrappers } = plan
  const isTimed = newRun.asked.given.until?.minutes !== undefined || newRun.horizonSeconds !== undefined
  const hasRows = newRun.survey?.contents?.some((part) => part !== null) === true
  const isDense = network.own === undefined && !isConvolutional(network) && !hasTables(network)
  const isWindow = isDense && newRun.survey?.contents?.some((part) => part?.isWindow) === true
  const isFlattened = newRun.lacksTables && hasRows && isDense && !isWindow
  const { observationSpace } = wrapFor(network.input, describedVector(newRun.environment, newRun.environmentOptions), wrappers)
  const observation = observationText(observationSpace, wrappers)
  return {
    algorithm: `${newRun.algorithm}, ${reasonText(newRun)}`,
    settings: `${settingsText(newRun)}; ${isWindow ? 'time window, ' : ''}${networkText(network)}${isFlattened ? `, also for tables, whose row layers need ${flag('engine', 'wasm')}` : ''}${criticText(wrappers)}${historyText(plan, newRun)}${rangeText(plan, newRun)}${suggestionText(newRun, plan)}`,
    ...(observation && { observation }),
    ...(isTimed && { schedule: scheduleText(newRun) }),
  }
}

function scheduleText(newRun: NewRun): string {
  if (newRun.horizonOpen) return 'the learning rate falls with the steps, ever more slowly'
  const advice = newRun.horizonSeconds === undefined ? ', whatever the time' : ''
  return `the learning rate reaches its final value after ${budgetText(newRun)}${advice}`
}

function budgetText({ horizonSteps, horizonCounts, horizonSeconds, horizonOpen }: Horizon): string {
  const steps = `${horizonSteps.toLocaleString('en-US')} steps`
  if (horizonSeconds === undefined) return horizonOpen ? 'a run without a budget' : steps
  const minutes = `${Number((horizonSeconds / 60).toFixed(2))} minute${horizonSeconds === 60 ? '' : 's'}`
  return horizonCounts === undefined ? minutes : `${steps} or ${minutes}`
}

function reasonText({ reason, adapts, asked }: NewRun): string {
  if (reason !== 'goals' && asked.sets.some(isEntry))
    return asked.given.algo === undefined ? 'the default for an entry of rl-zoo3' : 'as given'
  return {
    given: 'as given',
    best_result: adapts ? 'the default for this environment' : 'since no other preset has a clearly higher return here',
    general: 'the default for an environment without a preset',
    classic: 'the default of the classic preset',
    settings: 'since the usual algorithm does not accept the given settings',
    goals: 'with hindsight replay, since the environment has goals and compute_reward',
    policy: 'which trained the initial policy',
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

function presetText(newRun: NewRun): string {
  const { algorithm, environment, environmentOptions, preset = DEFAULT_PRESET, adapts } = newRun
  if (adapts) return `adaptive defaults for ${budgetText(newRun)}`
  if (preset !== DEFAULT_PRESET) return `preset ${preset}`
  return hasPreset(algorithm, presetSubject(environment, environmentOptions)) ? 'tuned preset' : 'general defaults'
}

function networkText({ own, parts = [], torso, heads, memory }: NetworkSpec): string {
  if (own !== undefined) return `custom model ${own.id}`
  const read = parts.filter(({ isCriticOnly }) => !isCriticOnly)
  const images = read.flatMap((part) => (isFlatCopy(part) || part.layers.length === 0 ? [] : `${part.name} (${layersText(part.layers)})`))
  const shared = layersText([...torso, ...(heads[0]?.layers ?? [])], memory)
  const texts = [
    ...read.flatMap((part) => tableText(part, heads)),
    ...(parts.some(isFlatCopy) ? ['also read flat'] : []),
    ...images,
    ...(shared === '' ? [] : [images.length > 0 ? `then ${shared}` : shared]),
  ]
  return texts.join(', ') || 'linear policy'
}

function layersText(layers: readonly LayerSpec[], memory?: number): string {
  const sizes = {
    CNN: layers.flatMap((layer) => (layer.kind === 'conv' ? layer.filters : [])),
    MLP: layers.flatMap((layer) => (layer.kind === 'dense' ? layer.units : [])),
    GRU: memory === undefined ? [] : [memory],
  }
  return Object.entries(sizes)
    .flatMap(([kind, each]) => (each.length === 0 ? [] : `${kind} ${each.join('-')}`))
    .join(', ')
}

function tableText({ name, shape: [rows, width = 0], table }: PartSpec, heads: readonly HeadSpec[]): readonly string[] {
  if (table === undefined) return []
  const size = table.isSequence ? `up to ${rows} rows of ${width - 1}` : `${rows} rows of ${width}`
  const acts = heads.some((head) => head.rows?.some((each) => each.table === name))
  const what = table.isSequence ? 'sequence' : 'table'
  return [`${what}${name === 'observation' ? '' : ` ${name}`} (${size}${acts ? ', lined up with the actions' : ''})`]
}

/** Fits the general presets of SAC and Ape-X to a run. */

import { isCamera } from '../../envs/contract/spans.ts'
import type { VectorEnvironment } from '../../envs/contract/types.ts'
import type { HyperValue } from '../../ports/learner-settings.ts'
import type { Preset } from '../algorithms/definition.ts'
import { algorithmNamed } from '../algorithms/registry.ts'
import type { Task } from '../task.ts'

type Values = Readonly<Record<string, HyperValue>>
type Spaces = Pick<VectorEnvironment, 'observationSpace' | 'actionSpace'>

/**
 * With more continuous actions than this, the noise is not correlated. Correlated noise drives a system far from its resting state. In few
 * dimensions that finds goals. In many it only fills the replay buffer with states that a good policy never sees.
 */
const MOST_CORRELATED_ACTIONS = 8

/**
 * The correlated share of the noise is at most this, divided by the square of the number of actions. With three times that for its six actions,
 * HalfCheetah ended at a third of its usual return in four runs of five.
 */
const CORRELATED_SHARE = 2

/**
 * SAC's general defaults with a camera. The encoder takes most of an update's time, and smaller batches cost less return than fewer
 * updates. The shift is DrQ's 4 pixels of 84.
 */
const WITH_CAMERA = { batchSize: 32, imageShift: 0.05 }

/** Changes those of the `planned` hyperparameters that do not suit the run. What the user gave stays. */
export function withSuitedRules(planned: Values, task: Task, preset: Preset, { observationSpace, actionSpace: actions }: Spaces): Values {
  const { hyperparameters: usual, horizonSteps } = preset
  const { given = [], search = {}, source, isCloned, horizonSteps: budget = horizonSteps } = task
  const isGammaChosen = planned.gamma !== usual.gamma || 'gamma' in search
  const width = actions.kind === 'discrete' ? 0 : actions.low.length
  const suited: Values = {
    // A given `nStep` keeps Stable-Baselines3's meaning, so its returns are not cut.
    ...(planned.nStep !== usual.nStep && { greedyReturns: false }),
    // A trained network has the level of its values in its weights already, and centring would disturb them.
    ...(source !== undefined && { centreValues: false }),
    // A short horizon would undo what a trained or cloned policy does for late rewards.
    gammaWarmupSteps: isGammaChosen || source !== undefined || isCloned ? 0 : Math.min(Number(planned.gammaWarmupSteps), budget),
    noiseCorrelation:
      width > MOST_CORRELATED_ACTIONS
        ? 0
        : Math.min(Number(planned.noiseCorrelation), Number((CORRELATED_SHARE / (width * width)).toPrecision(2))),
  }
  const { hyperparameters, presets } = algorithmNamed(task.algorithm)
  const hasCamera = 'imageShift' in hyperparameters && preset === presets['*'] && observationSpace.parts?.some(isCamera)
  // A trained or cloned policy would lose its precision to shifted images.
  const ofCamera: Values = hasCamera ? { ...WITH_CAMERA, ...((source !== undefined || isCloned) && { imageShift: 0 }) } : {}
  const changes = [...Object.entries(suited).filter(([name]) => name in usual), ...Object.entries(ofCamera)]
  return { ...planned, ...Object.fromEntries(changes.filter(([name]) => !given.includes(name))) }
}

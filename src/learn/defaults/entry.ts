/**
 * What replaces the preset in a run from an rl-zoo3 entry (one environment's block in a hyperparameter file): Stable-Baselines3's networks,
 * and only the wrappers that Stable-Baselines3 would apply. Nothing here reads a preset or the adaptive defaults. A hyperparameter keeps
 * Grapevine's default unless the `sb3` field of the algorithm's definition names it.
 */
import type { BoxSpace } from '../../envs/contract/types.ts'
import { brightnesses } from '../../envs/wrappers/pictures.ts'
import type { WrapperUse } from '../../envs/wrappers/wrap.ts'
import type { Activation, LayerSpec } from '../../ports/model.ts'
import type { Preset } from '../algorithms/definition.ts'
import { algorithmNamed } from '../algorithms/registry.ts'
import type { NetworkPlan } from '../networks/networks.ts'

const conv = (filters: number, kernel: number, stride: number): LayerSpec => ({ kind: 'conv', filters, kernel, stride, activation: 'relu' })
const dense = (units: number, activation: Activation): LayerSpec => ({ kind: 'dense', units, activation })

/**
 * NatureCNN [Mnih et al. 2015]: its layers, the smallest image side that it accepts, and its feature count in CnnPolicy and in
 * MultiInputPolicy.
 */
const NATURE_CNN = { layers: [conv(32, 8, 4), conv(64, 4, 2), conv(64, 3, 1)], leastSide: 36, features: 512, featuresInDict: 256 }

/**
 * The algorithm must have a counterpart in Stable-Baselines3. `horizonSteps` is a placeholder, which the entry's `n_timesteps` replaces.
 */
export function entryPreset(algorithm: string): Preset {
  const { hyperparameters, period, layers, activation, critic } = algorithmNamed(algorithm).sb3!
  const hidden = layers.map((units) => dense(units, activation))
  // With a state-value critic, policy and value each get their own hidden layers as a head. Otherwise the layers form the torso.
  const network = critic === 'vf' ? { torso: [], head: hidden } : { torso: hidden, head: [] }
  return { hyperparameters, network, horizonSteps: 1, period, result: null }
}

/** `plan` with NatureCNN for the images of `space`. Images that are too small for it keep the convolutions that suit their size. */
export function withNatureCnn(
  plan: NetworkPlan,
  { shape, parts = [] }: BoxSpace,
  { algorithm, convolves, layers }: { readonly algorithm: string; readonly convolves?: boolean; readonly layers?: readonly number[] },
): NetworkPlan {
  const images = parts.filter(({ kind }) => kind === 'picture').map((part) => (parts.length === 1 ? shape : part.shape))
  if (images.length === 0) return plan
  const fits = images.every(([height = 1, width = 1]) => Math.min(height, width) >= NATURE_CNN.leastSide)
  const features = convolves ? NATURE_CNN.features : NATURE_CNN.featuresInDict
  // CnnPolicy has no hidden layers behind its features by default, except with SAC.
  const isBare = convolves && layers === undefined && algorithmNamed(algorithm).sb3?.critic !== 'qf'
  return { ...plan, ...(isBare && { torso: [], head: [] }), ...(fits && { pictures: [...NATURE_CNN.layers, dense(features, 'relu')] }) }
}

/** The wrappers that match Stable-Baselines3, which scales images, and whose AtariWrapper clips rewards. */
export function entryWrappers(space: BoxSpace, isAtari: boolean): readonly WrapperUse[] {
  const ids = [...(brightnesses(space).length > 0 ? ['scalePictures'] : []), ...(isAtari ? ['clipRewards'] : [])]
  return ids.map((id) => ({ id, options: {} }))
}

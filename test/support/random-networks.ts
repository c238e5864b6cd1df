/** Seeded random networks with odd sizes, for comparing engines. */
import type { LayerSpec, NetworkSpec, PartSpec } from '../../src/ports/model.ts'
import { seededRandom } from '../../src/util/random.ts'
import { product } from '../../src/util/shapes.ts'

const ACTIVATIONS = ['relu', 'tanh', 'silu', 'linear'] as const

/** The seed decides the kind too: an image alone, parts, critics with batch normalisation, or critics that share an encoder. */
export function randomNetwork(seed: number): NetworkSpec {
  const random = seededRandom(seed, 'network')
  const between = (least: number, most: number) => least + random.below(most - least + 1)
  const activation = () => ACTIVATIONS[random.below(ACTIVATIONS.length)]!
  const norm = (): LayerSpec[] => (random.below(3) === 0 ? [{ kind: 'layerNorm' }] : [])
  const dense = (): LayerSpec[] => [{ kind: 'dense', units: between(3, 75), activation: activation() }, ...norm()]
  const conv = (stride: number): LayerSpec[] => [
    { kind: 'conv', filters: between(3, 11), kernel: between(2, 3), kernelWidth: between(1, 3), stride, activation: activation() },
    ...norm(),
  ]
  const camera: PartSpec = {
    ...{ name: 'camera', shape: [between(9, 12), between(9, 13), between(1, 4)] },
    layers: [...conv(between(1, 2)), ...conv(between(1, 3)), ...(random.below(2) === 0 ? dense() : [])],
  }
  const vector = (name: string): PartSpec => ({ name, shape: [between(1, 21)], layers: [] })
  const inputOf = (parts: readonly PartSpec[]) => [parts.reduce((sum, { shape }) => sum + product(shape), 0)]
  const head = (name: string, size: number, layers: LayerSpec[] = []) => ({ name, size, layers, gain: 1 })
  const size = between(1, 5)
  const ofPpo = {
    heads: [head('mean', size, random.below(2) === 0 ? dense() : []), head('value', 1, random.below(2) === 0 ? dense() : [])],
    vectors: [{ name: 'logStd', size, initial: 0 }],
  }
  const kind = seed % 4
  if (kind === 0) return { input: camera.shape, torso: camera.layers, ...ofPpo }
  if (kind === 1) {
    const parts = [
      vector('joints'),
      camera,
      { ...vector('state'), layers: dense(), ...(seed % 8 === 1 && { isCriticOnly: true as const }) },
    ]
    return { input: inputOf(parts), parts, torso: dense(), ...ofPpo }
  }
  const parts = kind === 3 ? [camera, vector('joints')] : [vector('joints')]
  const ofCritics = [
    ...parts.map((part) => (part === camera ? { ...part, layers: [], isShared: true as const } : part)),
    { name: 'action', shape: [size], layers: [] },
  ]
  const normalised = (): LayerSpec => ({ kind: 'dense', units: between(3, 40), activation: activation(), batchNorm: true })
  const layers = [...(kind === 2 ? [normalised()] : []), ...(kind === 3 || seed > 4 ? dense() : [])]
  return {
    ...{ input: inputOf(parts), parts, torso: dense(), heads: [head('mean', size), head('logStd', size)], vectors: [] },
    critics: {
      ...{ input: inputOf(ofCritics), parts: ofCritics, torso: [], heads: [head('q1', 1, layers), head('q2', 1, layers)] },
      vectors: [{ name: 'logTemperature', size: 1, initial: 0 }],
    },
  }
}

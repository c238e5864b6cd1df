/**
 * Custom TensorFlow.js models, in the thread that built them. A model from a user's module is validated, gets names for its weights that
 * are the same on every peer, and is registered here so that the engine can find it by its spec.
 *
 * Every problem throws GrapevineError `network_module`, which says what is wrong and what to do. The model is always called in inference
 * mode, so dropout has no effect.
 */

import type { LayersModel, Tensor } from '@tensorflow/tfjs'
import type { HeadSpec, NetworkSpec, OwnModelSpec } from '../ports/model.ts'
import { flag } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import { layout } from './layout/layout.ts'
import type { Tfjs } from './tfjs/backend.ts'

/**
 * The argument of the user's function, which returns a tf.LayersModel or a promise of such a model. `tf` has the types of
 * `@tensorflow/tfjs` if the project has installed that package, and is `any` otherwise. With a linked clone of Grapevine, pass the types
 * explicitly: `NetworkContext<typeof import('@tensorflow/tfjs')>`.
 */
export interface NetworkContext<Tf = Tfjs> {
  /** TensorFlow.js, the instance that will train the model. */
  readonly tf: Tf
  /** The shape of one observation after the environment's wrappers: [n] or [height, width, channels]. */
  readonly observationShape: readonly number[]
  /**
   * The outputs that the algorithm needs, and their lengths: `logits` and `value`, or `mean` and `value`, or `q`. An output has the name of
   * the layer that produces it. With `mean`, a trainable vector `logStd` is added unless the model has an output of that name, which must
   * be the same for every observation. Instead of `q`, the model may have `value` [1] and `advantage` (dueling heads).
   */
  readonly outputs: Readonly<Record<string, number>>
  /** The run's seed. Initialisers that have no seed of their own already use it. */
  readonly seed: number
}

/**
 * A validated model. `initial` holds its initial parameters as one flat vector [parameterCount]: the weights in the order of the model,
 * then `logStd` if that was added.
 */
export interface OwnModel {
  readonly spec: NetworkSpec
  readonly model: LayersModel
  readonly initial: Float32Array
}

const models = new Map<string, OwnModel>()

/** Makes the model available to this thread's engines. */
export function registerOwnModel(model: OwnModel): void {
  models.set(keyOf(model.spec), model)
}

/** Throws `bad_network` if the model for this spec is not registered in this thread. */
export function findOwnModel(spec: NetworkSpec): OwnModel {
  const found = models.get(keyOf(spec))
  if (found !== undefined) return found
  const message = `The network is a custom model (${spec.own?.id}), and the module that builds it was not given; name it with ${flag('network')}.`
  throw new GrapevineError('bad_network', 'local', message)
}

function keyOf(spec: NetworkSpec): string {
  return JSON.stringify([spec.own, spec.input, spec.heads.map(({ name, size }) => [name, size]), spec.vectors])
}

/** The `outputs` of NetworkContext, derived from a built-in network for the same spaces or from a spec that `judge` returned. */
export function outputsNeeded({ heads }: NetworkSpec): Readonly<Record<string, number>> {
  const advantage = heads.find(({ name }) => name === 'advantage')
  if (advantage !== undefined) return { q: advantage.size }
  return Object.fromEntries(heads.filter(({ name }) => name !== 'logStd').map(({ name, size }) => [name, size]))
}

/**
 * Validates what the user's function `returned`, and turns it into a network with the inputs and outputs of `like`. `module.file` is used
 * in error messages.
 */
export function judge(
  tf: Tfjs,
  returned: unknown,
  like: NetworkSpec,
  module: Omit<OwnModelSpec, 'weights'> & { readonly file: string },
): OwnModel {
  const moduleError = (what: string) => networkModuleError(module.file, what)
  const made = unwrapped(tf, returned)
  if (!isLayersModel(made))
    throw moduleError('what its function returned is no tf.LayersModel; return what tf.model(...) or tf.sequential(...) made.')
  const wanted = like.input.join('x')
  if (made.inputs.length !== 1)
    throw moduleError(`its model has ${made.inputs.length} inputs, and there is one: the observation, ${wanted}.`)
  const [rows, ...input] = made.inputs[0]!.shape
  if (String(input) !== String(like.input))
    throw moduleError(`its model takes inputs of ${input.join('x')}, and observations here are ${wanted}.`)
  if (rows !== null) throw moduleError(`its model takes exactly ${rows} rows; give tf.input a shape, not a batchShape.`)
  const heads = headsOf(made, like, moduleError)
  const frozen = made.nonTrainableWeights.map(({ name }) => name)
  if (frozen.length > 0) {
    throw moduleError(
      `its weights ${frozen.join(', ')} are not trained; leave out frozen layers and batch normalisation (layerNormalization works).`,
    )
  }
  if (made.trainableWeights.length === 0) throw moduleError('its model has no weights, so there is nothing to learn.')
  const weights = namesOf(made).map((name, i) => ({ name, shape: made.weights[i]!.shape as number[] }))
  const { id, digest } = module
  const vectors = heads.some(({ name }) => name === 'logStd') ? [] : like.vectors
  const spec: NetworkSpec = { input: like.input, torso: [], heads, vectors, own: { id, digest, weights } }
  const { parameterCount, vectors: free } = layout(spec)
  const initial = new Float32Array(parameterCount)
  let offset = 0
  for (const weight of made.weights) {
    const values = weight.read().dataSync()
    if (!values.every(Number.isFinite)) throw moduleError(`its weight ${weight.name} begins with values that are not finite.`)
    initial.set(values, offset)
    offset += values.length
  }
  for (const { slice, initial: value } of free) initial.fill(value, slice.offset, slice.offset + slice.length)
  return { spec, model: made, initial }
}

export function networkModuleError(file: string, what: string): GrapevineError<'network_module'> {
  return new GrapevineError('network_module', 'local', `The module ${file} cannot serve as a network (${flag('network')}): ${what}`, {
    file,
  })
}

/**
 * Returns the inner model of a tf.Sequential, which has the named outputs. A Sequential without an inputShape has no inner model, and is
 * returned as it is.
 */
function unwrapped(tf: Tfjs, returned: unknown): unknown {
  if (!(returned instanceof tf.Sequential) || returned.inputs === undefined || returned.inputs.length === 0) return returned
  returned.build()
  return (returned as unknown as { readonly model: unknown }).model
}

/** Checks the object's members instead of using `instanceof`, because the user's module may use its own copy of TensorFlow.js. */
function isLayersModel(made: unknown): made is LayersModel {
  if (made === null || typeof made !== 'object') return false
  const { inputs, outputs, outputNames, layers, apply } = made as Partial<LayersModel>
  return [inputs, outputs, outputNames, layers].every(Array.isArray) && typeof apply === 'function'
}

function headsOf(made: LayersModel, like: NetworkSpec, moduleError: (what: string) => Error): readonly HeadSpec[] {
  const needed = outputsNeeded(like)
  const outputShapes = new Map(made.outputNames.map((name, i) => [name, made.outputs[i]!.shape.slice(1)]))
  const dueling = 'q' in needed && outputShapes.has('advantage') ? { value: 1, advantage: needed.q! } : null
  const wanted: Readonly<Record<string, number>> = dueling ?? {
    ...needed,
    ...('mean' in needed && outputShapes.has('logStd') ? { logStd: needed.mean! } : {}),
  }
  const say = (outputs: readonly string[]) => (outputs.length === 0 ? 'none' : outputs.join(' and '))
  const asked = say(Object.entries(wanted).map(([name, size]) => `${name} [${size}]`))
  const actual = say([...outputShapes].map(([name, shape]) => `${name} [${shape.join(', ')}]`))
  const fits =
    outputShapes.size === Object.keys(wanted).length &&
    Object.entries(wanted).every(([name, size]) => String(outputShapes.get(name)) === String([size]))
  if (!fits) throw moduleError(`its model has the outputs ${actual}, and ${asked} are needed; the name of an output is that of its layer.`)
  const heads = Object.entries(wanted).map(([name, size]) => ({ name, layers: [], size, gain: 1 }))
  // Ape-X expects a value and advantages, so the engine derives both from q.
  return heads.flatMap((head) =>
    head.name === 'q'
      ? [
          { ...head, name: 'value', size: 1 },
          { ...head, name: 'advantage' },
        ]
      : [head],
  )
}

/** The canonical names of the model's weights, in the model's order, such as `dense1/kernel` and `conv2d2/bias`. */
function namesOf(made: LayersModel): readonly string[] {
  const layers = layerNames(made)
  const taken = new Set<string>()
  return made.weights.map(({ originalName }) => {
    const [layer = '', ...rest] = originalName.split('/')
    const base = [layers.get(layer) ?? layer, ...rest].join('/')
    let name = base
    for (let i = 2; taken.has(name); i++) name = `${base}_${i}`
    taken.add(name)
    return name
  })
}

/**
 * Maps the names that TensorFlow.js generated for unnamed layers to stable ones. The generated names have a number that depends on what
 * else the thread has built, so the layers are renumbered by kind.
 */
export function layerNames(made: LayersModel): ReadonlyMap<string, string> {
  const counts = new Map<string, number>()
  const layers = new Map<string, string>()
  for (const layer of made.layers) {
    const [, kind] = new RegExp(`^(\\w+)_${layer.getClassName()}\\d+$`).exec(layer.name) ?? []
    if (kind === undefined) continue
    counts.set(kind, (counts.get(kind) ?? 0) + 1)
    layers.set(layer.name, `${kind}${counts.get(kind)}`)
  }
  return layers
}

/** Selects the output `name` from the result of calling the model. */
export function outputTensor({ outputNames }: LayersModel, result: Tensor | Tensor[], name: string): Tensor {
  return Array.isArray(result) ? result[outputNames.indexOf(name)]! : result
}

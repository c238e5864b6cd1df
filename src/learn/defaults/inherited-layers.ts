/**
 * Connects a trained network to an observation with other parts (inherited-inputs.ts). An image keeps its convolutions. The layers that
 * read the joined parts keep their weights for every value that they read before, and get weights of zero for the others.
 */
import { encoderLength } from '../../engines/layout/encoder.ts'
import { type Layer, slicesOf } from '../../engines/layout/layers.ts'
import { layout, type NetworkLayout, type Part } from '../../engines/layout/layout.ts'
import { spansOf } from '../../envs/contract/spans.ts'
import type { BoxSpace } from '../../envs/contract/types.ts'
import type { LayerSpec, NetworkSpec, PartSpec } from '../../ports/model.ts'
import type { InitialWeights } from '../../ports/tensors.ts'
import { product } from '../../util/shapes.ts'
import { networkInput, sharingCameras } from '../networks/pictures.ts'

/** A network's input. `ids` names its parts and `labels` its values, alike in two inputs for what both have. */
export interface Labelled {
  readonly space: BoxSpace
  readonly ids: readonly string[]
  readonly labels: readonly string[]
}

type Tensors = InitialWeights['tensors']

export interface Rewired {
  readonly network: NetworkSpec
  readonly tensors: Tensors
  /** The tensors of the layers that only new images pass through. `tensors` lacks them. */
  readonly ofNewParts: readonly string[]
  /** The parts whose number of frames has changed. */
  readonly resized: readonly { readonly id: string; readonly hasGrown: boolean }[]
}

/** Null if the network cannot read `after`, as when only an image is left of several parts. */
export function rewired(source: NetworkSpec, tensors: Tensors, before: Labelled, after: Labelled): Rewired | null {
  const network = withInput(source, before, after)
  if (network === null) return null
  const [was, is] = [layout(source), layout(network)]
  const moved = { ...tensors }
  const ofNewParts: string[] = []
  for (const [from, to] of [[was, is], ...(was.critics ? [[was.critics, is.critics!] as const] : [])] as const) {
    const [old, now] = [inputStage(from, before, source), inputStage(to, after, source)]
    if ([...old.readers, ...now.readers].some(({ layer }) => layer.kind !== 'dense')) return null
    // Layers are numbered, so those that stay in the torso get other names when an image's layers leave it.
    const chains = [...now.images].map(([id, layers]) => [old.images.get(id) ?? [], layers] as const)
    for (const [earlier, layers] of [...chains, [old.rest, now.rest] as const]) {
      const trained = slicesOf(earlier)
      for (const [i, { name, shape }] of slicesOf(layers).entries()) {
        if (trained[i] === undefined) {
          delete moved[name]
          ofNewParts.push(name)
        } else moved[name] = withChannels(tensors[trained[i].name]!, shape)
      }
    }
    for (const [i, { layer, features }] of now.readers.entries()) {
      const rows = new Map(old.readers[i]!.features.map((label, row) => [label, row]))
      const { name, shape } = slicesOf([layer])[0]!
      const [kernel, units] = [moved[name]?.data as Float32Array, shape[1]!]
      const data = new Float32Array(product(shape))
      for (const [row, label] of features.entries())
        if (rows.has(label)) data.set(kernel.subarray(rows.get(label)! * units, (rows.get(label)! + 1) * units), row * units)
      moved[name] = { shape, data }
    }
  }
  const sizeOf = ({ space, ids }: Labelled, id: string) => spansOf(space)[ids.indexOf(id)]?.size ?? 0
  const changed = after.ids.filter((id) => before.ids.includes(id) && sizeOf(after, id) !== sizeOf(before, id))
  return { network, tensors: moved, ofNewParts, resized: changed.map((id) => ({ id, hasGrown: sizeOf(after, id) > sizeOf(before, id) })) }
}

/** Fits the kernel [height, width, channels, filters] of a first convolution to a stack of another length. The newest frame comes last. */
function withChannels(kernel: Tensors[string], shape: readonly number[]): Tensors[string] {
  if (shape.length !== 4 || kernel === undefined) return kernel
  const [before, after] = [kernel.shape[2]! * shape[3]!, shape[2]! * shape[3]!]
  const [kept, data] = [Math.min(before, after), new Float32Array(product(shape))]
  for (let end = 1; end * after <= data.length; end++) data.set(kernel.data.subarray(end * before - kept, end * before), end * after - kept)
  return { shape, data }
}

/** The part of the observation that begins at `offset`. */
function idAt({ space, ids }: Labelled, offset: number): string | undefined {
  return ids[spansOf(space).findIndex(({ from }) => from === offset)]
}

/** The number of layers up to the last convolution. A network for a single image has those in its torso. */
function convolutionsIn(torso: readonly Pick<LayerSpec, 'kind'>[]): number {
  return torso.findLastIndex(({ kind }) => kind === 'conv') + 1
}

/** Whether `network` is SAC's, and its critics, if it has any, do not read images with an encoder of their own. */
function sharesEncoder({ heads, critics }: NetworkSpec): boolean {
  const parts = critics?.parts ?? []
  return (
    heads.some(({ name }) => name === 'logStd') &&
    (parts.some(({ isShared }) => isShared) || parts.every(({ layers }) => layers.length === 0))
  )
}

/** The number of layers of `torso` that become the image's own when other parts are added to the `source` network. */
function imageLayersIn(torso: readonly Pick<LayerSpec, 'kind'>[], source: NetworkSpec): number {
  return sharesEncoder(source) ? encoderLength(torso) : convolutionsIn(torso)
}

function withInput(source: NetworkSpec, before: Labelled, after: Labelled): NetworkSpec | null {
  const { parts: sourceParts, critics, ...rest } = source
  const seeing = imageLayersIn(source.torso, source)
  const torso = source.torso.slice(seeing)
  const { input, parts: planned } = networkInput(after.space, torso)
  if (input.length === 3 && String(source.input.slice(0, 2)) === String(input.slice(0, 2)) && seeing > 0) return withImage(source, input)
  if (input.length !== 1 || source.torso.slice(0, convolutionsIn(source.torso)).some(({ kind }) => kind !== 'conv')) return null
  const trained = new Map(withIds(sourceParts ?? [{ name: '', shape: source.input, layers: source.torso.slice(0, seeing) }], before))
  const parts =
    planned &&
    withIds(planned, after).map(([id, part]): PartSpec => {
      if (part.layers.length === 0 || !before.ids.includes(id!)) return part
      const layers = trained.get(id)?.layers ?? []
      return { ...part, layers, shape: layers.length > 0 ? part.shape : [product(part.shape)] }
    })
  const network = { ...rest, input, torso, ...(parts && { parts }) }
  if (critics === undefined) return network
  const action = critics.parts.at(-1)!
  const ofActor = parts ?? [{ name: 'observation', shape: input, layers: [] }]
  const observed = sharesEncoder(source) ? sharingCameras(ofActor, after.space) : ofActor
  return { ...network, critics: { ...critics, input: [input[0]! + product(action.shape)], parts: [...observed, action] } }
}

/** The network for a single image that has another number of frames. */
function withImage({ critics, ...source }: NetworkSpec, input: readonly number[]): NetworkSpec {
  if (critics === undefined) return { ...source, input }
  const parts = critics.parts.with(0, { ...critics.parts[0]!, shape: input })
  return { ...source, input, critics: { ...critics, parts, input: [parts.reduce((sum, { shape }) => sum + product(shape), 0)] } }
}

function withIds(parts: readonly PartSpec[], input: Labelled): [id: string | undefined, part: PartSpec][] {
  let end = 0
  return parts.map((part) => {
    end += product(part.shape)
    return [idAt(input, end - product(part.shape)), part]
  })
}

/** Each image's own layers, the layers that read the parts' outputs with a label for each of their inputs, and the rest of the torso. */
function inputStage({ parts, torso, memory, heads, inputSize }: NetworkLayout, input: Labelled, source: NetworkSpec) {
  const seeing = imageLayersIn(torso, source)
  const shared = torso[seeing] ?? memory?.input
  const inputsOf = (layer: Layer): number => slicesOf([layer])[0]!.shape[0]!
  const whole = { offset: 0, size: inputSize, layers: torso.slice(0, seeing), outputSize: inputsOf(shared ?? heads[0]!.layers[0]!) }
  const images = new Map<string, readonly Layer[]>()
  const featuresOf = (part: Part | typeof whole): string[] => {
    const { offset, size, layers, outputSize } = part
    // A critic's last part is the action.
    if (layers.length === 0 && !('encoder' in part))
      return Array.from({ length: size }, (_, i) => input.labels[offset + i] ?? `#action ${i}`)
    images.set(idAt(input, offset)!, layers)
    return Array.from({ length: outputSize }, (_, i) => `#feature ${i} of ${idAt(input, offset)}`)
  }
  const features = (parts.length > 0 ? parts.filter(({ isCriticOnly }) => !isCriticOnly) : [whole]).flatMap(featuresOf)
  const ofCritic = parts.filter(({ isCriticOnly }) => isCriticOnly).flatMap(featuresOf)
  const ofHeads = heads.flatMap(({ name, layers: [layer] }) => {
    const own = name === 'value' ? ofCritic : []
    if (shared && name !== 'value') return []
    const top = shared ? Array.from({ length: inputsOf(layer!) - own.length }, (_, i) => `#top ${i}`) : features
    return { layer: layer!, features: [...top, ...own] }
  })
  return { images, readers: [...(shared ? [{ layer: shared, features }] : []), ...ofHeads], rest: torso.slice(seeing) }
}

/**
 * The wrappers, layers and normalisers that a new run inherits from the policy that it starts from, so that the weights compute the same
 * function. The user's choices take precedence.
 */
import type { VectorEnvironment } from '../../envs/contract/types.ts'
import { wrapFor } from '../../envs/wrappers/upgrade-images.ts'
import { emptyNormalisers, normalisersByWrapper, type WrapperUse } from '../../envs/wrappers/wrap.ts'
import type { LayerSpec, NetworkSpec } from '../../ports/model.ts'
import type { Architecture, InitialWeights } from '../../ports/tensors.ts'
import { GrapevineError } from '../../util/errors.ts'
import { spacesFault } from '../networks/fit.ts'
import { leastLogStd } from '../networks/heads/movable.ts'
import { isConvolutional } from '../networks/pictures.ts'
import { hasTables, sequencesOf, withRowsOf } from '../networks/tables.ts'
import { hiddenRanges } from './critic-only.ts'
import { mostFramesIn, OF_ACTIONS } from './history.ts'

export const OF_OBSERVATIONS = [
  'criticOnly',
  'onlyPart',
  'image',
  'openBounds',
  'table',
  'copyPart',
  'grid',
  'scalePictures',
  'normaliseObservations',
  'lastAction',
  'frameStack',
]

/**
 * Returns the wrappers `usual`, with their observation and action wrappers replaced by the source policy's, if those give the shapes that
 * the source was trained with.
 */
export function inheritedWrappers(
  { network, wrappers }: Architecture,
  usual: readonly WrapperUse[],
  inner: VectorEnvironment,
): readonly WrapperUse[] {
  const wrappedIn = (ids: readonly string[]) => {
    try {
      return wrapFor(
        network.input,
        inner,
        wrappers.filter(({ id }) => ids.includes(id)),
      )
    } catch (error) {
      // The source's wrappers do not fit this environment's spaces.
      if (error instanceof GrapevineError) return null
      throw error
    }
  }
  const seen = wrappedIn(OF_OBSERVATIONS)?.observationSpace
  const rows = seen?.parts?.flatMap(({ isSequence, axes }) => (isSequence ? axes![0]! : [])) ?? []
  if (seen === undefined || String(seen.shape) !== String(withRowsOf(network, rows).input)) return withStackOf({ network, wrappers }, usual)
  const both = [...OF_OBSERVATIONS, ...OF_ACTIONS]
  const acting = wrappedIn(both)
  const taken = acting !== null && spacesFault(withRowsOf(network, rows), acting) === null ? both : OF_OBSERVATIONS
  const others = usual.filter(({ id }) => !taken.includes(id))
  return [
    ...wrappers.flatMap((wrapper) => (taken.includes(wrapper.id) ? [wrapper] : others.filter(({ id }) => id === wrapper.id))),
    ...others.filter(({ id }) => !wrappers.some((wrapper) => wrapper.id === id)),
  ]
}

/** A policy that needed earlier frames of its readings still needs them when their number has changed. */
function withStackOf({ network, wrappers }: Architecture, usual: readonly WrapperUse[]): readonly WrapperUse[] {
  const frames = mostFramesIn(wrappers)
  const isNeeded = frames > 1 && !isConvolutional(network) && !usual.some(({ id }) => id === 'frameStack')
  return isNeeded ? [...usual, { id: 'frameStack', options: { frames } }] : usual
}

interface ChosenLayers {
  readonly layers?: readonly number[]
  readonly criticLayers?: readonly number[]
  readonly convolutions?: readonly LayerSpec[]
}

/**
 * Returns the `planned` network with the layers of the `trained` one. `planned` stays unchanged if the user chose other layers, or if the
 * trained layers do not fit these observations or this algorithm.
 */
export function inheritedNetwork(trained: NetworkSpec, planned: NetworkSpec, chosen: ChosenLayers): NetworkSpec {
  const source = withRowsOf(trained, sequencesOf(planned))
  const isSameInput = String(source.input) === String(planned.input)
  const isDense = (network: NetworkSpec) => network.parts === undefined && !isConvolutional(network)
  // Dense layers fit an input of any size. Convolutions and tables need the input that they were trained on.
  const fitsInput = (isSameInput && hasTables(source) === hasTables(planned)) || (isDense(source) && isDense(planned))
  const hidden = hiddenRanges(planned)
  if (String(hiddenRanges(source)) !== String(hidden)) return planned
  if (source.own !== undefined || !fitsInput || familyOf(source) !== familyOf(planned) || !hasLayers(source, chosen)) return planned
  const heads = planned.heads.map((head) => {
    const same = source.heads.find(({ name }) => name === head.name)
    // A critic with parts of its own needs hidden layers.
    if (head.name === 'value' && hidden.length > 0 && !same?.layers.length) return head
    return { ...head, layers: (same ?? source.heads[0]!).layers, gain: (same ?? head).gain }
  })
  const vectors = planned.vectors.map(
    (vector) => source.vectors.find(({ name, size }) => name === vector.name && size === vector.size) ?? vector,
  )
  // An exported policy has no critics, so they stay as planned.
  const hasCritics = isSameInput && source.critics !== undefined && String(source.critics.input) === String(planned.critics?.input)
  const { parts: _, ...rest } = planned
  return {
    ...rest,
    ...(source.parts && { parts: source.parts }),
    torso: source.torso,
    heads,
    vectors,
    ...(hasCritics && { critics: source.critics }),
  }
}

/** Identifies a network's family (dueling, SAC or actor-critic). Algorithms of one family have the same outputs. */
function familyOf({ heads }: NetworkSpec): string | undefined {
  return heads.find(({ name }) => name === 'advantage' || name === 'logStd')?.name
}

/** Whether the user's chosen layers match this network, as they do if the command that trained it is repeated. */
function hasLayers({ parts = [], torso, heads, critics }: NetworkSpec, { layers, criticLayers, convolutions }: ChosenLayers): boolean {
  const unitsOf = (chain: readonly LayerSpec[]) => chain.flatMap((layer) => (layer.kind === 'dense' ? [layer.units] : []))
  // The chain of layers that begins with a convolution. It is empty in a network without image observations.
  const imageLayers = [...parts.map((part) => part.layers), torso].find(([first]) => first?.kind === 'conv') ?? []
  if (convolutions !== undefined) {
    const beginsAlike = convolutions.every((layer, i) => textOf(layer) === textOf(imageLayers[i]))
    if (!beginsAlike || imageLayers[convolutions.length]?.kind === 'conv') return false
  }
  const critic = critics?.heads[0] ?? heads.find(({ name }) => name === 'value')
  if (criticLayers && critic && String(criticLayers) !== String(unitsOf(critic.layers))) return false
  const headUnits = unitsOf(heads[0]!.layers)
  // The dense layers that summarise an image are not among those that `layers` sets.
  const summaryLayerCount = imageLayers !== torso ? 0 : convolutions === undefined ? 1 : unitsOf(convolutions).length
  return layers === undefined || String(layers) === String(headUnits.length > 0 ? headUnits : unitsOf(torso).slice(summaryLayerCount))
}

function textOf(layer: LayerSpec | undefined): string {
  return String(Object.entries(layer ?? {}).sort())
}

/**
 * Adapts the initial weights to a run with this network and these wrappers. Normalisers are matched by wrapper and not by position, because
 * one run may normalise rewards while the other does not. A given `logStdInit` replaces the learned log standard deviation. Otherwise the
 * learned value is raised to a minimum, so that the policy still explores.
 */
export function inheritedWeights(
  weights: InitialWeights,
  { network, wrappers }: Architecture,
  logStdInit: number | undefined,
): InitialWeights {
  const { tensors, normalisers, architecture } = weights
  const normalising = (all: readonly WrapperUse[]) => all.map(({ id }) => id).filter((id) => id.startsWith('normalise'))
  const [there, here] = [normalising(architecture?.wrappers ?? []), normalising(wrappers)]
  const observing = (ids: readonly string[]) => ids.filter((id) => id === 'normaliseObservations').length
  const areMatched = normalisers.length > 0 && architecture !== undefined && observing(there) === observing(here)
  const theirs = normalisersByWrapper(
    there.map((id) => ({ id, options: {} })),
    normalisers,
  )
  // The third normaliser of normaliseValues describes the source's episodes, so it is not copied and starts empty.
  const matched = here.flatMap((id, at) => {
    const own = theirs[there[at] === id ? at : there.indexOf(id)]?.slice(0, 2)
    return emptyNormalisers(id).map((empty, i) => own?.[i] ?? empty)
  })
  const { logStd } = tensors
  const least = leastLogStd(network, 'fineTuning')
  const noise = logStd && { logStd: { ...logStd, data: logStd.data.map((learned) => logStdInit ?? Math.max(least, learned)) } }
  return { ...weights, tensors: { ...tensors, ...noise }, normalisers: areMatched ? matched : normalisers }
}

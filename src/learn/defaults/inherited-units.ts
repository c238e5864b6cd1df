/**
 * Keeps a policy's behaviour when a new run starts from it in a changed environment. The policy's actions keep their size in the
 * environment's units. An input that was constant in the earlier training starts with zero weights.
 */
import { CRITIC_SLICES } from '../../engines/layout/layout.ts'
import { isConstant } from '../../envs/contract/columns.ts'
import type { Space } from '../../envs/contract/types.ts'
import { statedBounds, withinBounds } from '../../envs/rehearsal/fit/bounds.ts'
import { type ActionBounds, actionBounds, narrowed, type Reach, reachOfAction } from '../../envs/wrappers/actions.ts'
import { normalisersByWrapper, type WrapperUse } from '../../envs/wrappers/wrap.ts'
import type { StatedSpaces } from '../../ports/files.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import type { Architecture, InitialWeights } from '../../ports/tensors.ts'
import { log } from '../../util/maths.ts'

/**
 * An action's standard deviation is reset to its initial value if the action's useful range has grown by more than this factor. The ranges
 * that are tried at start-up (envs/rehearsal/reach.ts) differ by factors of three.
 */
const WIDER_TIMES = 2

export function continuousActions({ heads }: NetworkSpec): number {
  return heads.find(({ name }) => name === 'mean')?.size ?? 0
}

/** Whether the actions are a linear function of the layer `mean`, so that changing that layer converts them to another range. */
function isLinear({ own, heads }: NetworkSpec): boolean {
  return own === undefined && heads.every(({ name, rows }) => name !== 'logStd' && rows === undefined)
}

function rescalingIn(wrappers: readonly WrapperUse[]): { low?: number; high?: number; reach?: Reach } | undefined {
  return wrappers.find(({ id }) => id === 'rescaleAction')?.options
}

/**
 * Adapts the wrappers `inherited` from the source policy to the actions of `space`. The useful range of each action (the option `reach` of
 * rescaleAction) becomes the wider of the source's range and the range in `usual`, the wrappers of a new run. A policy whose last layer
 * cannot be converted keeps the action bounds of its training.
 */
export function withActionRanges(
  inherited: readonly WrapperUse[],
  usual: readonly WrapperUse[],
  { network, actionBounds: before }: Architecture,
  space: Space,
): readonly WrapperUse[] {
  const now = actionBounds(space)
  if (before?.length !== now.length) return inherited
  const text = (bounds: ActionBounds): string => String(bounds.flat().map((bound) => bound?.toPrecision(6)))
  if (!isLinear(network)) return text(before) === text(now) ? inherited : withinBounds(inherited, before)
  const { reach: old, ...others } = rescalingIn(inherited) ?? {}
  if (old === undefined) return inherited
  const each = now.map((_, i) => Math.max(reachOfAction(old, i), reachOfAction(rescalingIn(usual)?.reach, i)))
  const reach = new Set(each).size === 1 ? each[0]! : each.map((one) => (Number.isFinite(one) ? one : null))
  const options = reach === Number.POSITIVE_INFINITY ? others : { ...others, reach }
  return inherited.map((wrapper) => (wrapper.id === 'rescaleAction' ? { ...wrapper, options } : wrapper))
}

/** For each action, the linear map that the wrappers apply: environment's action = `shift` + `scale` * network's action. */
function unitsOf(wrappers: readonly WrapperUse[], bounds: ActionBounds): { readonly scale: number; readonly shift: number }[] {
  const rescaling = rescalingIn(wrappers)
  const { low = -1, high = 1, reach } = rescaling ?? {}
  return narrowed(bounds, reach).map((pair) => {
    if (pair === null || rescaling === undefined) return { scale: 1, shift: 0 }
    const scale = (pair[1] - pair[0]) / (high - low)
    return { scale, shift: pair[0] - scale * low }
  })
}

/** Converts the layer `mean` and the standard deviations to the action ranges of `run`, whose environment has the `spaces`. */
export function inUnitsOf(weights: InitialWeights, run: Architecture, spaces: StatedSpaces | undefined): InitialWeights {
  const { architecture: source, tensors } = weights
  const { 'mean/kernel': kernel, 'mean/bias': bias, logStd } = tensors
  if (source?.network.usefulRange) return withWiderNoise(weights, source.network, run.network)
  const bounds = statedBounds(spaces, continuousActions(run.network))
  if (!source?.actionBounds || source.actionBounds.length !== bounds?.length || !isLinear(source.network) || !isLinear(run.network))
    return weights
  if (!kernel || !bias || !logStd) return weights
  const from = unitsOf(source.wrappers, source.actionBounds)
  const to = unitsOf(run.wrappers, bounds)
  const factors = from.map(({ scale }, i) => (scale > 0 && to[i]!.scale > 0 ? scale / to[i]!.scale : 1))
  const initial = run.network.vectors.find(({ name }) => name === 'logStd')?.initial ?? 0
  const reachIn = ({ wrappers }: Architecture, i: number): number => reachOfAction(rescalingIn(wrappers)?.reach, i)
  const hasGrown = (i: number): boolean => reachIn(run, i) > reachIn(source, i) && WIDER_TIMES * factors[i]! < 1
  const converted = {
    'mean/kernel': mapped(kernel, (value, i) => value * factors[i % factors.length]!),
    'mean/bias': mapped(bias, (value, i) => value * factors[i]! + (from[i]!.shift - to[i]!.shift) / (to[i]!.scale || 1)),
    logStd: mapped(logStd, (value, i) => (hasGrown(i) ? initial : value + log(factors[i]!))),
  }
  return { ...weights, tensors: { ...tensors, ...converted } }
}

/**
 * Lets SAC's actor explore as much more widely as the useful range of its actions has grown. Its greedy actions stay the same. The critics
 * are left out then, because they read actions in the units of the old range, and know nothing beyond it.
 */
function withWiderNoise(weights: InitialWeights, source: NetworkSpec, run: NetworkSpec): InitialWeights {
  const bias = weights.tensors['logStd/bias']
  if (bias === undefined) return weights
  const growth = (i: number): number => (run.usefulRange?.[i]?.radius ?? 1) / (source.usefulRange?.[i]?.radius ?? 1)
  const widened = mapped(bias, (value, i) => (growth(i) > WIDER_TIMES ? value + log(growth(i)) : value))
  const hasGrown = bias.data.some((_, i) => growth(i) > 1)
  const kept = Object.entries(weights.tensors).filter(([name]) => !hasGrown || !name.startsWith(CRITIC_SLICES))
  return { ...weights, tensors: { ...Object.fromEntries(kept), 'logStd/bias': widened } }
}

/**
 * Zeroes a dense network's first-layer weights for the inputs that were constant in training. Those weights had no gradient, so they still
 * have their random initial values.
 */
export function withoutConstantInputs(weights: InitialWeights): InitialWeights {
  const { architecture: source, normalisers } = weights
  if (source === undefined || source.network.parts !== undefined || normalisers.length === 0) return weights
  const { network, wrappers } = source
  const [seen] = normalisersByWrapper(wrappers, normalisers)[wrappers.findIndex(({ id }) => id === 'normaliseObservations')] ?? []
  if (!seen?.count || String(network.input) !== String(seen.mean.length)) return weights
  const tensors = { ...weights.tensors }
  for (const name of network.torso.length > 0 ? ['dense1/kernel'] : network.heads.map((head) => `${head.name}/dense1/kernel`)) {
    const kernel = tensors[name]
    if (kernel?.shape[0] !== seen.mean.length) continue
    tensors[name] = mapped(kernel, (value, at) => {
      const input = Math.floor(at / kernel.shape[1]!)
      return isConstant(seen.mean[input]!, seen.m2[input]! / seen.count) ? 0 : value
    })
  }
  return { ...weights, tensors }
}

type Tensor = InitialWeights['tensors'][string]

function mapped(tensor: Tensor, change: (value: number, index: number) => number): Tensor {
  return { ...tensor, data: Float32Array.from(tensor.data, change) }
}

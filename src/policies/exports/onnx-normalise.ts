/** Adds the normalisation of observations (normalisation.ts) to an ONNX model. */
import { layout } from '../../engines/layout/layout.ts'
import { HOLE, NUMBER_MAX } from '../../envs/contract/limits.ts'
import type { Shape } from '../../learn/networks/graph.ts'
import type { PolicyFacts } from '../../ports/policy.ts'
import { product } from '../../util/shapes.ts'
import { type InputNormalisation, inputNormalisations, inputSequences, mapped } from './normalisation.ts'
import type { Graph } from './onnx-graph.ts'
import { outsideSequences, withoutSequences } from './onnx-tables.ts'

const LARGEST_FLOAT = 3.4028234663852886e38

/**
 * Normalises `x`, which is the network's input without its Sequences. Each image is normalised apart from the other parts, so that the
 * model stores constants for its channels, and not for every pixel of every frame.
 */
export function normalisedInput(graph: Graph, facts: PolicyFacts, x: string): string {
  const { input } = facts.network
  const sequences = inputSequences(facts)
  const all = inputNormalisations(facts).map((one) => mapped(one, (values) => outsideSequences(values, sequences)))
  const width = withoutSequences(input[0]!, sequences)
  const images = input.length > 1 ? [] : layout(facts.network).parts.filter(({ shape }) => shape.length === 3)
  if (images.length === 0) return normalised(graph, x, input.with(0, width), all)
  const pieces: string[] = []
  let end = 0
  const add = (shape: Shape): void => {
    const [from, size] = [end, product(shape)]
    if (size === 0) return
    end += size
    const own = all.map((one) => mapped(one, (values) => values.slice(from, end))).filter(changesAny)
    pieces.push(graph.reshaped(normalised(graph, graph.reshaped(graph.cut(x, from, end), shape), shape, own), [size]))
  }
  for (const { offset, shape } of images) {
    add([withoutSequences(offset, sequences) - end])
    add(shape)
  }
  add([width - end])
  return graph.joined(pieces)
}

function changesAny({ mean, scale, clip }: InputNormalisation): boolean {
  return mean.some((value, i) => value !== 0 || scale[i] !== 1 || clip[i] !== Number.POSITIVE_INFINITY)
}

/** Adds the nodes that apply `normalisations` to `x`. `shape` is that of the last axes of `x`, which the normalisations cover. */
export function normalised(graph: Graph, x: string, shape: Shape, normalisations: readonly InputNormalisation[]): string {
  // A constant that repeats, as that of an image does, is broadcast from a scalar or from one value for each channel.
  const like = (values: readonly number[]): string => {
    const repeats = (period: number) => values.every((value, i) => Object.is(value, values[i % period]))
    if (repeats(1)) return graph.scalar(values[0]!)
    const axes = repeats(shape.at(-1)!) ? shape.slice(-1) : shape
    return graph.constant(Float32Array.from(values.slice(0, product(axes))), axes)
  }
  const withoutHoles = (value: string, fill: readonly number[]): string => {
    const magnitude = graph.node('Abs', [value])
    const isAbove = graph.node('Greater', [magnitude, like(fill.map((each) => (Number.isNaN(each) ? -1 : HOLE)))])
    const isReading = graph.node('And', [isAbove, graph.node('LessOrEqual', [magnitude, graph.scalar(NUMBER_MAX)])])
    return graph.node('Where', [isReading, value, like(fill)])
  }
  // All images are mended first, because a value that is not finite would not pass unchanged through the nodes of another image.
  const fills = normalisations.flatMap(({ fill }) => (fill ? [fill] : []))
  const fill = fills[0]?.map((_, i) => fills.find((each) => !Number.isNaN(each[i]))?.[i] ?? Number.NaN)
  return normalisations.reduce(
    (value, { mean, scale, clip, fill: isImage }) => {
      const scaled = graph.node('Mul', [graph.node('Sub', [value, like(mean)]), like(scale)])
      if (clip.every((each) => each === Number.POSITIVE_INFINITY)) return scaled
      const most = clip.map((each) => Math.min(each, LARGEST_FLOAT))
      const clipped = graph.node('Max', [graph.node('Min', [scaled, like(most)]), like(most.map((each) => -each))])
      if (!isImage) return clipped
      const beyond = graph.node('Sub', [scaled, clipped])
      const compressed = graph.node('Log', [graph.node('Add', [graph.node('Abs', [beyond]), graph.scalar(1)])])
      return graph.node('Add', [clipped, graph.node('Mul', [graph.node('Sign', [beyond]), compressed])])
    },
    fill ? withoutHoles(x, fill) : x,
  )
}

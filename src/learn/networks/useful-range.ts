/**
 * The useful range of SAC's actions (`NetworkSpec.usefulRange`). The actor stays an ordinary squashed Gaussian over the whole bounds, so
 * every action remains possible. Only its initial weights and the steps of its output layer are scaled, as if that range were -1 to 1.
 */
import { layout } from '../../engines/layout/layout.ts'
import type { NetworkSpec, Slice } from '../../ports/model.ts'
import { log } from '../../util/maths.ts'

/** The standard deviation of tanh(x) for a standard normal x, with which SAC begins to explore bounds of -1 to 1. */
const FIRST_DEVIATION = 0.63

/** For each action, the change before tanh that moves the action from the centre of its useful range by about the range's radius. */
function slopesOf({ usefulRange = [] }: NetworkSpec): number[] {
  return usefulRange.map(({ centre, radius }) => radius / (1 - centre * centre))
}

/** Calls `visit` with the index of each parameter of the output layer `mean`, and with the slope of the action that it belongs to. */
export function forMeanWeights(spec: NetworkSpec, visit: (index: number, slope: number) => void): void {
  const slopes = slopesOf(spec)
  const { layers, rows } = layout(spec).heads.find(({ name }) => name === 'mean')!
  const each = (slices: readonly Slice[], ofColumns: readonly number[]): void => {
    for (const { offset, length } of slices) for (let i = 0; i < length; i++) visit(offset + i, ofColumns[i % ofColumns.length]!)
  }
  const last = layers.at(-1)!
  if (last.kind === 'dense') each([last.kernel, last.bias], slopes)
  // All rows of a table share their output layer, which follows the row with the narrowest range.
  for (const { output, start, count, stride, size } of rows) {
    const least = (k: number): number => Math.min(...Array.from({ length: count }, (_, row) => slopes[start + row * stride + k]!))
    each(
      [output.kernel, output.bias],
      Array.from({ length: size }, (_, k) => least(k)),
    )
  }
}

/** Changes initial `parameters` in place, so that the untrained actor explores the useful range. */
export function beginInUsefulRange(spec: NetworkSpec, parameters: Float32Array): void {
  if (spec.usefulRange === undefined) return
  forMeanWeights(spec, (index, slope) => {
    parameters[index]! *= slope
  })
  const [{ slices }, slopes] = [layout(spec), slopesOf(spec)]
  const [mean, logStd] = ['mean/bias', 'logStd/bias'].map((name) => slices.find((slice) => slice.name === name)!.offset)
  for (const [i, { centre, radius }] of spec.usefulRange.entries()) {
    parameters[mean! + i]! += log((1 + centre) / (1 - centre)) / 2
    if (radius < 1) parameters[logStd! + i]! += log(FIRST_DEVIATION * slopes[i]!)
  }
}

/** Translates the steps of one pass (plan/steps.ts) to kernels. The plan must be for whole batches, and without tables. */
import { ACTIVATIONS, type Program, type Step } from '../../plan/steps.ts'
import { type Code, elementwise, fixed, joined, type Kernel, times } from './kernel.ts'
import { Matrix } from './matrix.ts'
import { batchNorm, batchNormGradient, batchStatistics, layerNorm, layerNormInputGradient, layerNormWeightGradient } from './norms.ts'
import { pointwise } from './pointwise.ts'
import { product } from './product.ts'
import { convolutionInputGradient, denseInputGradient, forward, weightGradient } from './products.ts'
import type { Translation } from './translation.ts'

/** The steps that only save a CPU time. A GPU reads weights in any order, and computes rows whose gradient is zero along with the others. */
const SKIPPED: readonly Step['kind'][] = ['transpose', 'pickRows', 'keepRows']

/** The steps whose `source` is the observations if it is 0. */
const READING: readonly Step['kind'][] = ['dense', 'conv', 'norm', 'gather', 'denseWeights', 'convWeights', 'normGradient']

/** Where the observations lie in `H`, in bytes. Their rows may lack the columns that no step reads, and then begin at the byte `first`. */
export interface Observations {
  readonly address: number
  readonly stride: number
  readonly first: number
}

/**
 * The kernels for batches of up to `mostRows` rows, and the floats of `S` that they need. Without `hasGradient`, they leave out the
 * parameters' gradient.
 */
export function translate(program: Program, mostRows: number, observations: Observations, hasGradient: boolean) {
  const steps = [...program.once, ...program.perChunk]
    .filter(({ kind }) => !SKIPPED.includes(kind))
    .map((step) => located(step, observations))
    .flatMap(unfused)
  const translation: Translation = {
    rows: { text: 'rows', most: mostRows },
    storing: (matrix) => storing(matrix, steps),
    weightsOf({ transposed = 0 }) {
      const copy = program.once.find((step) => step.kind === 'transpose' && isInCopy(transposed, step))!
      return { weights: copy.weights!, panelRows: copy.panelRows!, firstRow: (transposed - copy.transposed!) / 4 / copy.columns! }
    },
  }
  let scratchFloats = 0
  const scratch = (floats: number): number => {
    scratchFloats += floats
    return scratchFloats - floats
  }
  const kernelsOf = (step: Step): Kernel[] => {
    const { kind, weights = 0, width = 0 } = step
    switch (kind) {
      case 'dense':
      case 'conv':
        return product(forward(step, translation), scratch)
      case 'denseWeights':
      case 'convWeights':
        return product(weightGradient(step, translation), scratch)
      case 'denseInput':
        return product(denseInputGradient(step, translation), scratch)
      case 'convInput':
        return product(convolutionInputGradient(step, translation), scratch)
      case 'norm':
        return [layerNorm(step, translation)]
      case 'normGradient':
        return [
          ...(hasGradient ? product(layerNormWeightGradient(step, translation), scratch) : []),
          ...(step.inner ? [layerNormInputGradient(step, translation)] : []),
        ]
      case 'batchStatistics':
        return [batchStatistics(step, translation)]
      case 'batchNorm':
        return [batchNorm(step, translation)]
      case 'batchNormGradient':
        return [batchNormGradient(step, translation)]
      case 'vector':
        return [elementwise(fixed(width), { body: `${new Matrix(step.target).at('0', 'i')} = P[${weights / 4} + i];` })]
      case 'vectorGradient':
        return [elementwise(fixed(width), { body: `G[${weights / 4} + i] = ${new Matrix(step.source).at('0', 'i')};` })]
      default:
        return [alone(step, translation)]
    }
  }
  const kernels: Kernel[] = []
  for (let step = steps.shift(); step !== undefined; step = steps.shift()) kernels.push(...kernelsOf(step))
  return { kernels, scratchFloats }
}

/** Whether `address` lies in the copy that a step `transpose` makes. */
function isInCopy(address: number, { transposed = 0, panelRows = 0, columns = 0 }: Step): boolean {
  return address >= transposed && address < transposed + 4 * panelRows * columns
}

function located(step: Step, { address, stride, first }: Observations): Step {
  if (step.source !== 0 || !READING.includes(step.kind)) return step
  return { ...step, source: address + step.transposed! - first, sourceStride: stride }
}

/** The CPU computes a SiLU within the layer norm after it. Here it joins the product before it, so it becomes a step of its own again. */
function unfused(step: Step): Step[] {
  const { kind, slopes = 0, source = 0, sourceStride = 0, inner = 0, run: columns = 0 } = step
  if (slopes === 0) return [step]
  const silu = { mode: ACTIVATIONS.silu, columns, targetStride: sourceStride }
  if (kind === 'norm') return [{ kind: 'activate', ...silu, source: slopes, sourceStride, target: source }, step]
  return [step, { kind: 'slope', ...silu, target: inner, saved: slopes, savedStride: sourceStride }]
}

/** See `Translation.storing`. The steps that it includes are removed from the front of `steps`. */
function storing(matrix: Matrix, steps: Step[]): Code {
  const pieces: Code[] = []
  for (let next = steps[0] && pointwise(steps[0]); next && matrix.contains(next.on); next = steps[0] && pointwise(steps[0])) {
    steps.shift()
    // A column before the first one wraps around.
    const body = `{ let column = column - ${next.on.from - matrix.from}; if (column < ${next.on.width}) { ${next.body} } }`
    pieces.push({ ...next, body })
  }
  return joined(`${pieces.map(({ body }) => body).join(' ')} ${matrix.at()} = v;`, ...pieces, { writes: [matrix.region] })
}

/** A kernel of its own for a pointwise step. */
function alone(step: Step, { rows }: Translation): Kernel {
  const code = pointwise(step)
  if (code === null) throw new Error(`The engine webgpu has no kernel for the step ${step.kind}; this is a bug of ours.`)
  const { on, writes = [] } = code
  const isInPlace = writes.some(([, from]) => from === on.from)
  const body = `let row = i / ${on.width}; let column = i % ${on.width}; var v = ${on.at()}; ${code.body} ${isInPlace ? `${on.at()} = v;` : ''}`
  return elementwise(times(rows, on.width), joined(body, code, { reads: [on.region] }))
}

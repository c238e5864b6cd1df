/** The steps that treat each element of one matrix by itself. They can run inside the kernel that computes that matrix. */
import { ACTIVATIONS, type Step } from '../../plan/steps.ts'
import type { Code } from './kernel.ts'
import { Matrix } from './matrix.ts'

/** Statements that see `v`, the element of `on` at `row` and `column`. If they change `v`, they list `on` among their writes. */
export interface Pointwise extends Code {
  readonly on: Matrix
}

/** Statements that multiply `v` by the slope of an activation. `saved` is its output, or for SiLU the slope itself. */
export function timesSlope(activation: number | undefined, saved: string): string {
  if (activation === ACTIVATIONS.relu) return `if (!(${saved} > 0)) { v = 0; }`
  return activation === ACTIVATIONS.tanh ? `v *= 1 - ${saved} * ${saved};` : `v *= ${saved};`
}

/** Null for any other kind of step. */
export function pointwise(step: Step): Pointwise | null {
  const { kind, mode, width = 0, columns = 0, groups = 0, run = 0, weights = 0, saved = 0 } = step
  const source = (size: number): Matrix => new Matrix(step.source, step.sourceStride, size)
  const target = (size: number): Matrix => new Matrix(step.target, step.targetStride, size)
  const inner = (size: number): Matrix => new Matrix(step.inner, step.innerStride, size)
  const copy = (on: Matrix, to: Matrix, body = `${to.at()} = v;`): Pointwise => ({ on, body, writes: [to.region] })
  switch (kind) {
    case 'activate': {
      const on = source(columns)
      // A GPU's own tanh may have only eleven bits.
      if (mode === ACTIVATIONS.tanh) return { on, body: 'v = 2 * sigmoid(2 * v) - 1;', writes: [on.region] }
      const body = `let s = sigmoid(v); ${target(columns).at()} = v * s; v = s * (1 + v * (1 - s));`
      return { on, body, writes: [on.region, target(columns).region] }
    }
    case 'slope': {
      const [on, kept] = [target(columns), new Matrix(saved, step.savedStride, columns)]
      return { on, body: timesSlope(mode, kept.at()), reads: [kept.region], writes: [on.region] }
    }
    case 'heldNormGradient': {
      const [on, statistics] = [target(columns), new Matrix(saved, 0, 2 * columns)]
      const body = `v *= P[${weights / 4} + column] * ${statistics.at('0', `${columns} + column`)};`
      return { on, body, reads: [statistics.region], writes: [on.region] }
    }
    case 'split':
    case 'join':
      return copy(source(width), target(width))
    case 'emit':
      return copy(inner(width), target(width), `${target(width).at()} ${step.add ? '+=' : '='} v;`)
    case 'gather': {
      const to = target(groups * width)
      const body = `if (column % ${run} < ${width}) { ${to.at('row', `column / ${run} * ${width} + column % ${run}`)} = v; }`
      return copy(source((groups - 1) * run + width), to, body)
    }
    case 'scatter': {
      const to = inner((groups - 1) * run + width)
      return copy(target(groups * width), to, `${to.at('row', `column / ${width} * ${run} + column % ${width}`)} = v;`)
    }
    default:
      return null
  }
}

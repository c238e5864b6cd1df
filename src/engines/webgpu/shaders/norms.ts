/** Layer and batch normalisation. ../../wasm/kernels/assembly/layer-norm.ts and batch-norm.ts have the formulas. */
import { LAYER_NORM_EPSILON } from '../../layout/layout.ts'
import { EPILOGUES, type Step } from '../../plan/steps.ts'
import { elementwise, fixed, grouped, joined, type Kernel, times } from './kernel.ts'
import { Matrix, packed } from './matrix.ts'
import type { Product } from './product.ts'
import type { Translation } from './translation.ts'

/** A unit whose weights have a smaller squared norm than this, as padding units do, is not rescaled. */
const LEAST_SQUARES = 1e-30

/** The matrices of a layer norm, and the expressions for element `i` of the group `group`, which counts through the whole batch. */
function layerNormOf(step: Step, group: string, i: string) {
  const { groups = 0, run = 0, columns = 0 } = step
  const source = new Matrix(step.source, step.sourceStride, groups * run)
  const target = new Matrix(step.target, step.targetStride, groups * columns)
  const saved = new Matrix(step.saved, step.savedStride, 2 * groups)
  const [row, place] = [`${group} / ${groups}`, `${group} % ${groups}`]
  const [x, mean, rate] = [source.at(row, `${place} * ${run} + ${i}`), saved.at(row, `${place} * 2`), saved.at(row, `${place} * 2 + 1`)]
  const column = `${place} * ${columns} + ${i}`
  return {
    ...{ source, target, saved, x, mean, rate },
    ...{ normalised: `(${x} - ${mean}) * ${rate}`, d: target.at(row, column), locate: `let row = ${row}; let column = ${column};` },
  }
}

export function layerNorm(step: Step, { rows, storing }: Translation): Kernel {
  const { groups = 0, width = 0, weights = 0, bias = 0 } = step
  const { source, target, saved, x, mean, rate, locate } = layerNormOf(step, 'group', 'i')
  const store = storing(target)
  return grouped(times(rows, groups), fixed(width), false, ({ sum, each }) => {
    const body = `${sum('values', `vec2f(${x}, 0)`)} let mean = values.x / ${width};
      ${sum('squares', `vec2f((${x} - mean) * (${x} - mean), 0)`)} let rate = inverseSqrt(squares.x / ${width} + ${LAYER_NORM_EPSILON});
      ${each(`if (i == 0) { ${mean} = mean; ${rate} = rate; }
        ${locate} var v = (${x} - mean) * rate * P[${weights / 4} + i] + P[${bias / 4} + i]; ${store.body}`)}`
    return joined(body, store, { reads: [source.region], writes: [saved.region] })
  })
}

export function layerNormInputGradient(step: Step, { rows, storing }: Translation): Kernel {
  const { groups = 0, width = 0, columns = 0, weights = 0 } = step
  const { source, target, saved, rate, normalised, d, locate } = layerNormOf(step, 'group', 'i')
  const inner = new Matrix(step.inner, step.innerStride, groups * columns)
  const store = storing(inner)
  const e = `${d} * P[${weights / 4} + i]`
  return grouped(times(rows, groups), fixed(width), false, ({ sum, each }) => {
    const body = `${sum('sums', `${e} * vec2f(1, ${normalised})`)} let means = sums / ${width};
      ${each(`${locate} var v = ${rate} * (${e} - means.x - ${normalised} * means.y);
        ${step.add ? `v += ${inner.at()};` : ''} ${store.body}`)}`
    return joined(body, store, { reads: [source.region, target.region, saved.region] })
  })
}

/** The sums over all groups, as the product of a row of ones with a matrix that has the gain's terms and then the bias's. */
export function layerNormWeightGradient(step: Step, { rows }: Translation): Product {
  const { groups = 0, width = 0, weights = 0, bias = 0 } = step
  const { source, target, saved, normalised, d } = layerNormOf(step, 'k', `n % ${width}`)
  return {
    size: [fixed(1), times(rows, groups), 2 * width],
    a: { body: 'v = 1;', isAlongK: true },
    b: {
      body: `v = ${d}; if (n < ${width}) { v *= ${normalised}; }`,
      reads: [source.region, target.region, saved.region],
      isAlongK: false,
    },
    store: { body: `G[select(${bias / 4}u, ${weights / 4}u, (n < ${width})) + n % ${width}] = v;` },
  }
}

/** The matrices of a batch normalisation, and the expressions for the element at `row` and `column`. */
function batchNormOf({ columns = 0, weights = 0, ...step }: Step, row: string, column: string) {
  const source = new Matrix(step.source, step.sourceStride, columns)
  const target = new Matrix(step.target, step.targetStride, columns)
  const saved = new Matrix(step.saved, 0, 2 * columns)
  const [x, mean, rate] = [source.at(row, column), saved.at('0', column), saved.at('0', `${columns} + ${column}`)]
  return { source, target, saved, columns, x, mean, rate, normalised: `(${x} - ${mean}) * ${rate}`, gain: `P[${weights / 4} + ${column}]` }
}

export function batchStatistics(step: Step, { rows }: Translation): Kernel {
  const { source, saved, columns, x, mean, rate } = batchNormOf(step, 'i', 'group')
  return grouped(fixed(columns), rows, true, ({ sum }) => ({
    body: `${sum('values', `vec2f(${x}, 0)`)} let mean = values.x / f32(rows); ${sum('squares', `vec2f((${x} - mean) * (${x} - mean), 0)`)}
      if (lane == 0 && group < ${columns}) { ${mean} = mean; ${rate} = inverseSqrt(squares.x / f32(rows) + ${LAYER_NORM_EPSILON}); }`,
    ...{ reads: [source.region], writes: [saved.region] },
  }))
}

export function batchNorm(step: Step, { rows, storing }: Translation): Kernel {
  const { source, target, saved, columns, normalised, gain } = batchNormOf(step, 'row', 'column')
  const store = storing(target)
  const body = `let row = i / ${columns}; let column = i % ${columns}; var v = ${normalised} * ${gain} + P[${step.bias! / 4} + column];
    ${step.mode === EPILOGUES.relu ? 'if (v < 0) { v = 0; }' : ''} ${store.body}`
  return elementwise(times(rows, columns), joined(body, store, { reads: [source.region, saved.region] }))
}

export function batchNormGradient(step: Step, { rows }: Translation): Kernel {
  const { source, target, saved, columns, rate, normalised, gain } = batchNormOf(step, 'i', 'group')
  const d = target.at('i', 'group')
  return grouped(fixed(columns), rows, true, ({ sum, each }) => ({
    body: `${sum('sums', `${d} * vec2f(1, ${normalised})`)} let means = sums / f32(rows);
      ${each(`if (i == 0) { G[${step.bias! / 4} + group] = sums.x; G[${step.weights! / 4} + group] = sums.y; }
        ${d} = ${gain} * ${rate} * (${d} - means.x - ${normalised} * means.y);`)}`,
    ...{ reads: [source.region, saved.region], writes: [target.region] },
  }))
}

/** Scales each unit's incoming weights to length 1, if the WGSL expression `condition` holds. */
export function unitLengths({ weights = 0, panelRows = 0, columns = 0 }: Step, condition: string): Kernel {
  const w = `P[${packed(weights, panelRows, 'i', 'group')}]`
  return grouped(fixed(columns), fixed(panelRows), true, ({ sum, each }) => ({
    body: `${sum('squares', `vec2f(${w} * ${w}, 0)`)}
      if (${condition} && squares.x > ${LEAST_SQUARES}) { ${each(`${w} *= inverseSqrt(squares.x);`)} }`,
    writes: [['P', weights / 4, weights / 4 + panelRows * columns]],
  }))
}

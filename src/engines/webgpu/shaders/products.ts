/** The steps of dense layers and convolutions, each as one product (product.ts). */
import { ACTIVATIONS, EPILOGUES, type Step } from '../../plan/steps.ts'
import { type Code, fixed, joined, times } from './kernel.ts'
import { Matrix, packed } from './matrix.ts'
import { timesSlope } from './pointwise.ts'
import type { Operand, Product } from './product.ts'
import type { Translation } from './translation.ts'

/**
 * A layer's input as a matrix with a row for each position of its kernel in each sample. A dense layer has one position. Nothing is copied
 * for a convolution: `patch` reads straight from the image.
 */
function inputOf({ source, sourceStride, layer, places = 1, kernel = 0, segment = 0, imageRow = 0, ...step }: Step) {
  const depth = layer ? kernel * segment : step.depth!
  const matrix = new Matrix(source, sourceStride, layer ? (layer.input[0] * imageRow) / 4 : depth)
  const patch = (row: string, column: string): Code => {
    if (!layer) return { body: `v = ${matrix.at(row, column)};`, reads: [matrix.region] }
    const [across, channels] = [layer.output[1], segment / layer.size[1]]
    const corner = `${row} % ${places} / ${across} * ${(layer.stride * imageRow) / 4} + ${row} % ${across} * ${layer.stride * channels}`
    const within = `${column} / ${segment} * ${imageRow / 4} + ${column} % ${segment}`
    return { body: `v = ${matrix.at(`${row} / ${places}`, `${corner} + (${within})`)};`, reads: [matrix.region] }
  }
  return { places, depth, panelRows: step.panelRows ?? depth, patch }
}

export function forward(step: Step, { rows, storing }: Translation): Product {
  const { weights = 0, bias = 0, columns = 0, mode } = step
  const { places, depth, panelRows, patch } = inputOf(step)
  const store = storing(new Matrix(step.target, step.targetStride, places * columns))
  const epilogue = `${bias === 0 ? '' : `v += P[${bias / 4} + n];`} ${mode === EPILOGUES.relu ? 'if (v < 0) { v = 0; }' : ''}`
  return {
    size: [times(rows, places), fixed(depth), columns],
    a: { ...patch('m', 'k'), isAlongK: true },
    b: { body: `v = P[${packed(weights, panelRows, 'k', 'n')}];`, isAlongK: false },
    store: { ...store, body: `let row = m / ${places}; let column = m % ${places} * ${columns} + n; ${epilogue} ${store.body}` },
  }
}

export function weightGradient(step: Step, { rows }: Translation): Product {
  const { weights = 0, bias = 0, columns = 0 } = step
  const { places, depth, panelRows, patch } = inputOf(step)
  const d = new Matrix(step.target, step.targetStride, places * columns)
  return {
    size: [fixed(depth), times(rows, places), columns],
    a: { ...patch('k', 'm'), isAlongK: false },
    b: { body: `v = ${d.at(`k / ${places}`, `k % ${places} * ${columns} + n`)};`, reads: [d.region], isAlongK: false },
    store: { body: `G[select(${packed(weights, panelRows, 'm', 'n')}, ${bias / 4} + n, m == ${depth})] = v;` },
    sumsColumns: bias !== 0,
  }
}

/** The CPU multiplies by a transposed copy of the weights. A GPU reads the weights themselves, which `weightsOf` finds. */
export function denseInputGradient(step: Step, { rows, storing, weightsOf }: Translation): Product {
  const { depth = 0, columns = 0, mode = EPILOGUES.none } = step
  const { weights, panelRows, firstRow } = weightsOf(step)
  const d = new Matrix(step.target, step.targetStride, depth)
  const [inner, input] = [step.inner, step.source].map((address) => new Matrix(address, step.innerStride, columns)) as [Matrix, Matrix]
  const slope = timesSlope(mode === EPILOGUES.tanhSlope ? ACTIVATIONS.tanh : ACTIVATIONS.relu, input.at())
  const store = storing(inner)
  const body = `let row = m; let column = n; ${step.add ? `v += ${inner.at()};` : ''} ${mode === EPILOGUES.none ? '' : slope} ${store.body}`
  return {
    size: [rows, fixed(depth), columns],
    a: { body: `v = ${d.at('m', 'k')};`, reads: [d.region], isAlongK: true },
    b: { body: `v = P[${packed(weights, panelRows, `${firstRow} + n`, 'k')}];`, isAlongK: true },
    store: joined(body, store),
  }
}

/**
 * The image is divided into blocks of stride x stride pixels. All pixels of a block get their gradient from the same few positions of the
 * kernel, so a block is a row of the product, and its pixels and channels are the columns.
 */
export function convolutionInputGradient(step: Step, { rows, storing }: Translation): Product {
  const { weights = 0, columns = 0, kernel = 0, segment = 0, places = 0 } = step
  const { input, output, size, stride } = step.layer!
  const channels = segment / size[1]
  const [down, across] = [Math.ceil(input[0] / stride), Math.ceil(input[1] / stride)]
  const [tall, wide] = [Math.ceil(size[0] / stride), Math.ceil(size[1] / stride)]
  const d = new Matrix(step.target, step.targetStride, places * columns)
  const inner = new Matrix(step.inner, step.innerStride, input[0] * input[1] * channels)
  const [sample, blockY, blockX] = [`m / ${down * across}`, `m % ${down * across} / ${across}`, `m % ${across}`]
  const [backY, backX, filter] = [`k / ${wide * columns}`, `k / ${columns} % ${wide}`, `k % ${columns}`]
  const [pixelY, pixelX, channel] = [`n / ${stride * channels}`, `n / ${channels} % ${stride}`, `n % ${channels}`]
  // Positions before the first one wrap around, and so fail the same comparison as those after the last.
  const a: Operand = {
    body: `let y = ${blockY} - ${backY}; let x = ${blockX} - ${backX};
      if (y < ${output[0]} && x < ${output[1]}) { v = ${d.at(sample, `(y * ${output[1]} + x) * ${columns} + ${filter}`)}; }`,
    ...{ reads: [d.region], isAlongK: true },
  }
  const weight = packed(weights, kernel * segment, `y * ${segment} + x * ${channels} + ${channel}`, filter)
  const b: Operand = {
    body: `let y = ${pixelY} + ${backY} * ${stride}; let x = ${pixelX} + ${backX} * ${stride};
      if (y < ${size[0]} && x < ${size[1]}) { v = P[${weight}]; }`,
    isAlongK: true,
  }
  const store = storing(inner)
  const body = `let y = ${blockY} * ${stride} + ${pixelY}; let x = ${blockX} * ${stride} + ${pixelX};
    if (y < ${input[0]} && x < ${input[1]}) {
      let row = ${sample}; let column = (y * ${input[1]} + x) * ${channels} + ${channel};
      ${step.add ? `v += ${inner.at()};` : ''} ${store.body} }`
  return { size: [times(rows, down * across), fixed(tall * wide * columns), stride * stride * channels], a, b, store: joined(body, store) }
}

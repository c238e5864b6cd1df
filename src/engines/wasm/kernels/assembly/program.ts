/**
 * A whole forward or backward pass in one call: a list of steps in memory, and the loop that walks it. A call from JavaScript costs about 20 ns and
 * a tensor library's operation 3 to 10 microseconds; for the networks of reinforcement learning that is most of their time. A call per step
 * costs MLP 4-64-64's inference of 16 rows 3 % at most.
 *
 * The rows of a batch pass in chunks, each through all steps before the next begins, so that what one step writes is still in the cache when
 * the next reads it. All rows at once take 1.57 times as long for a MinAtar update of 2048 rows and 1.09 of 320, for MLP 17-256-256 1.28 of 2048, for
 * MLP 4-64-64 1.07; updates of both of 256 and 320 rows hardly more (1.04 and 1.02).
 */
import { activate, slope } from './activations'
import { batchNorm, batchNormGradient, batchStatistics, heldNormGradient, unitLengths } from './batch-norm'
import { conv } from './convolution/conv'
import { convInputGradient } from './convolution/conv-input-gradient'
import { convWeightGradient } from './convolution/conv-weight-gradient'
import { gather, join, scatter, split } from './heads'
import { layerNorm, layerNormGradient } from './layer-norm'
import { emitRows, keepRows, pickRows } from './picked-rows'
import { sparseGemm, sparseWeightGradient } from './sparse'
import { transpose } from './transpose'
import { columnSums } from './weight-gradient'

// What a step does. The numbers are those of STEP_KINDS in src/engines/wasm/steps.ts.
const DENSE: i32 = 0
const CONV: i32 = 1
const NORM: i32 = 2
const ACTIVATE: i32 = 3
const SPLIT: i32 = 4
const VECTOR: i32 = 5
const TRANSPOSE: i32 = 6
const VECTOR_GRADIENT: i32 = 7
const JOIN: i32 = 8
const DENSE_WEIGHTS: i32 = 9
const DENSE_INPUT: i32 = 10
const CONV_WEIGHTS: i32 = 11
const CONV_INPUT: i32 = 12
const NORM_GRADIENT: i32 = 13
const SLOPE: i32 = 14
const GATHER: i32 = 15
const SCATTER: i32 = 16
const EMIT: i32 = 17
const BATCH_STATISTICS: i32 = 18
const BATCH_NORM: i32 = 19
const BATCH_NORM_GRADIENT: i32 = 20
const HELD_NORM_GRADIENT: i32 = 21
const UNIT_LENGTHS: i32 = 22
const PICK_ROWS: i32 = 23
const KEEP_ROWS: i32 = 24

/**
 * One step; the fields in the order of STEP_FIELDS in src/engines/wasm/steps.ts. Addresses and strides are in bytes.
 * `batch` matrices hold all rows of the batch, `chunk` matrices the rows of the present chunk.
 */
@unmanaged
class Step {
  kind: i32
  /** Batch matrix that is read: a layer's input. 0: the observations. */
  source: usize
  sourceStride: usize
  /** Batch matrix of a layer's output (forward), or chunk matrix of the gradient there (backward). */
  target: usize
  targetStride: usize
  /** Chunk matrix of the gradient at a layer's input. 0: nobody needs it. */
  inner: usize
  innerStride: usize
  /** What was saved for the way back: SiLU's input, or a layer norm's statistics (stride below). */
  saved: usize
  savedStride: usize
  /** Byte offsets in an arena. A bias never comes first: 0 is none. */
  weights: usize
  bias: usize
  /** Address of a transposed copy of the weights; where observations are read: bytes of a row before the part that is. */
  transposed: usize
  panelRows: i32
  depth: i32
  columns: i32
  /** Epilogue or activation. */
  mode: i32
  /** Whether `inner` is added to. */
  add: i32
  places: i32
  offsets: usize
  kernel: i32
  segment: i32
  imageRow: usize
  groups: i32
  width: i32
  /** Floats from one group to the next in `source`. */
  run: i32
  /** Of a product with a factor that has many zeros (sparse.ts). 0: none has. */
  room: usize
  /** Block that says how many rows are left for this step (picked-rows.ts, whose own steps have it in `offsets`). 0: all. */
  picked: usize
}

const STEP_BYTES: usize = offsetof<Step>()

/** Added to the variance by layer and batch normalisation; LAYER_NORM_EPSILON of src/engines/layout/layout.ts. */
const EPSILON: f32 = 1e-5

/**
 * Walks `once` steps at `steps` a single time and the `count` steps after them for each chunk of rows in [begin, end).
 * `gradient` is 0 in a forward pass.
 */
export function run(
  steps: usize,
  once: i32,
  count: i32,
  chunk: i32,
  parameters: usize,
  observations: usize,
  gradient: usize,
  begin: i32,
  end: i32,
): void {
  let at = steps
  for (let i = 0; i < once; i++, at += STEP_BYTES) walk(changetype<Step>(at), parameters, observations, gradient, begin, end - begin, 0)
  for (let row = begin; row < end; row += chunk) {
    const rows = min(chunk, end - row)
    at = steps + <usize>once * STEP_BYTES
    for (let i = 0; i < count; i++, at += STEP_BYTES) walk(changetype<Step>(at), parameters, observations, gradient, row, rows, i32(row > begin))
  }
}

function walk(s: Step, parameters: usize, observations: usize, gradient: usize, row: i32, rows: i32, accumulate: i32): void {
  if (s.picked) {
    rows = load<i32>(s.picked)
    if (rows == 0) return
  }
  const first = <usize>row
  const source = (s.source ? s.source : observations + s.transposed) + first * s.sourceStride
  const weights = parameters + s.weights
  const bias = s.bias ? parameters + s.bias : 0
  const saved = s.saved + first * s.savedStride
  switch (s.kind) {
    case DENSE: {
      const target = s.target + first * s.targetStride
      sparseGemm(source, s.sourceStride, weights, s.panelRows, bias, target, s.targetStride, rows, s.depth, s.columns, 0, s.mode, 0, s.room)
      break
    }
    case CONV: {
      const target = s.target + first * s.targetStride
      conv(source, s.sourceStride, weights, bias, target, s.targetStride, rows, s.places, s.offsets, s.kernel, s.segment, s.imageRow, s.columns, s.mode)
      break
    }
    case NORM: {
      const target = s.target + first * s.targetStride
      layerNorm(source, s.sourceStride, target, s.targetStride, weights, bias, saved, rows, s.groups, s.width, s.run, s.columns, EPSILON)
      break
    }
    case ACTIVATE:
      activate(source, s.target + first * s.targetStride, s.targetStride, rows, s.columns, s.mode)
      break
    case SPLIT:
      split(source, s.sourceStride, s.target + first * s.targetStride, rows, s.width)
      break
    case VECTOR:
      memory.copy(s.target, weights, <usize>s.width << 2)
      break
    case TRANSPOSE:
      transpose(weights, s.transposed, s.panelRows, s.columns)
      break
    case VECTOR_GRADIENT:
      memory.copy(gradient + s.weights, s.source, <usize>s.width << 2)
      break
    case JOIN:
      join(source, s.target, s.targetStride, rows, s.width)
      break
    case GATHER:
      gather(source, s.sourceStride, s.target + first * s.targetStride, s.targetStride, rows, s.groups, s.width, s.run)
      break
    case SCATTER:
      scatter(s.target, s.targetStride, s.inner, s.innerStride, rows, s.groups, s.width, s.run)
      break
    case EMIT:
      emitRows(s.inner, s.innerStride, s.target + first * s.targetStride, rows, s.width, s.add, s.offsets)
      break
    case PICK_ROWS:
      pickRows(source, rows, s.width, s.offsets)
      break
    case KEEP_ROWS:
      keepRows(source, s.sourceStride, s.offsets)
      break
    case DENSE_WEIGHTS:
      sparseWeightGradient(source, s.sourceStride, s.target, s.targetStride, gradient + s.weights, s.panelRows, rows, s.depth, s.columns, accumulate, s.room)
      if (s.bias) columnSums(s.target, s.targetStride, gradient + s.bias, rows, s.columns, accumulate)
      break
    case DENSE_INPUT:
      // The slope of the layer below needs that layer's output, which is this layer's input and lies in rows of the same stride as `inner`.
      sparseGemm(
        s.target, s.targetStride, s.transposed, s.panelRows, 0, s.inner, s.innerStride,
        rows, s.depth, s.columns, s.add, s.mode, source, s.room,
      )
      break
    case CONV_WEIGHTS:
      convWeightGradient(
        source, s.sourceStride, s.target, s.targetStride, gradient + s.weights, gradient + s.bias,
        rows, s.places, s.offsets, s.kernel, s.segment, s.imageRow, s.columns, accumulate,
      )
      break
    case CONV_INPUT:
      if (!s.add) memory.fill(s.inner, 0, <usize>rows * s.innerStride)
      convInputGradient(
        s.target, s.targetStride, s.transposed, s.inner, s.innerStride,
        rows, s.places, s.offsets, s.kernel, s.segment, s.imageRow, s.columns,
      )
      break
    case NORM_GRADIENT:
      layerNormGradient(
        source, s.sourceStride, s.target, s.targetStride, s.inner, s.innerStride, weights, gradient + s.weights, gradient + s.bias,
        saved, rows, s.groups, s.width, s.run, s.columns, accumulate, s.add,
      )
      break
    case BATCH_STATISTICS:
      batchStatistics(source, s.sourceStride, saved, rows, s.columns, EPSILON)
      break
    case BATCH_NORM:
      batchNorm(source, s.target, s.targetStride, weights, bias, saved, rows, s.columns, s.mode)
      break
    case BATCH_NORM_GRADIENT:
      batchNormGradient(source, s.target, s.targetStride, weights, gradient + s.weights, gradient + s.bias, saved, rows, s.columns)
      break
    case HELD_NORM_GRADIENT:
      heldNormGradient(s.target, s.targetStride, weights, saved, rows, s.columns)
      break
    case UNIT_LENGTHS:
      unitLengths(weights, s.panelRows, s.columns)
      break
    case SLOPE:
      slope(s.target, saved, s.targetStride, rows, s.columns, s.mode)
      break
  }
}

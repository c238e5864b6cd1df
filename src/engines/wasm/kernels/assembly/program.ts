/**
 * Runs a whole forward or backward pass in one call, by interpreting a list of steps in memory. A call from JavaScript costs about 20 ns,
 * and a tensor library's operation 3 to 10 microseconds, which would be most of the time of the small networks in reinforcement learning.
 * One call per step would add at most 3 % to inference of 16 rows of MLP 4-64-64.
 *
 * The batch is processed in chunks of rows. Each chunk goes through all steps before the next begins, so a step's output is still in the
 * cache when the next step reads it. Without chunks, an update of 2048 rows takes 1.57 times as long for MinAtar, 1.28 for MLP 17-256-256
 * and 1.07 for MLP 4-64-64. At 256 to 320 rows the factors are 1.09, 1.04 and 1.02. "MLP 4-64-64" is a network with 4 inputs and two hidden
 * layers of 64 units, and likewise "17-256-256".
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
import { addContext, addPlaces, addRows, contextGradient, listRows, poolGradient, poolRows, takeRows } from './tables'
import { transpose } from './transpose'
import { columnSums } from './weight-gradient'

// The kinds of step. The numbers must match the order of STEP_KINDS in src/engines/plan/steps.ts.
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
const LIST_ROWS: i32 = 25
const ADD_PLACES: i32 = 26
const PLACE_GRADIENT: i32 = 27
const POOL_ROWS: i32 = 28
const POOL_GRADIENT: i32 = 29
const ADD_CONTEXT: i32 = 30
const CONTEXT_GRADIENT: i32 = 31
const ADD_ROWS: i32 = 32
const TAKE_ROWS: i32 = 33
const CLEAR: i32 = 34

/**
 * One step. The fields must be in the order of STEP_FIELDS in src/engines/plan/steps.ts. Addresses and strides are in bytes. A batch matrix
 * holds all rows of the batch, and a chunk matrix only those of the current chunk.
 */
@unmanaged
class Step {
  kind: i32
  /** The batch matrix of the layer's input, or 0 for the observations. */
  source: usize
  sourceStride: usize
  /** Batch matrix of a layer's output (forward), or chunk matrix of the gradient there (backward). */
  target: usize
  targetStride: usize
  /** The chunk matrix of the gradient at the layer's input, or 0 if that gradient is not needed. */
  inner: usize
  innerStride: usize
  /** Values saved for the backward pass: an activation's slope or output, or a normalisation's statistics. */
  saved: usize
  savedStride: usize
  /**
   * `weights` and `bias` are byte offsets in the vector of parameters, and equally in that of their gradient. A bias is never at offset 0,
   * so 0 means no bias.
   */
  weights: usize
  bias: usize
  /**
   * The address of a transposed copy of the weights. In a step that reads the observations, it is instead the byte offset of the part to
   * read within a row.
   */
  transposed: usize
  panelRows: i32
  depth: i32
  columns: i32
  /** Epilogue or activation. */
  mode: i32
  /** Whether to add to `inner` instead of overwriting it. */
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
  /** Scratch space for a sparse product (sparse.ts), or 0 if few zeros are expected. */
  room: usize
  /**
   * The list of rows that this step processes (picked-rows.ts), or 0 for all rows. The steps of picked-rows.ts get that list in `offsets`
   * instead.
   */
  picked: usize
  /**
   * For a product on the rows of a table, their list (tables.ts); otherwise 0. Its matrices are then chunk matrices. The steps of tables.ts
   * get that list in `offsets` instead.
   */
  listed: usize
  /** For a layer norm that includes the SiLU before it, the batch matrix of that SiLU's input and later its slope. Otherwise 0. */
  slopes: usize
}

const STEP_BYTES: usize = offsetof<Step>()

/** Added to the variance by layer and batch normalisation; LAYER_NORM_EPSILON of src/engines/layout/layout.ts. */
const EPSILON: f32 = 1e-5

/**
 * Runs the first `once` steps at `steps` a single time, then the following `count` steps for each chunk of the rows [begin, end).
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
  const chunks = (end - begin + chunk - 1) / chunk
  for (let done = 0; done < chunks; done++) {
    // The activations of the last chunks are still in the cache when the backward pass begins. The other builds keep their order of sums.
    const row = begin + chunk * (NATIVE && gradient ? chunks - 1 - done : done)
    const rows = min(chunk, end - row)
    at = steps + <usize>once * STEP_BYTES
    for (let i = 0; i < count; i++, at += STEP_BYTES) walk(changetype<Step>(at), parameters, observations, gradient, row, rows, i32(done > 0))
  }
}

function walk(s: Step, parameters: usize, observations: usize, gradient: usize, row: i32, rows: i32, accumulate: i32): void {
  if (s.picked) {
    rows = load<i32>(s.picked)
    if (rows == 0) return
  }
  if (s.listed) {
    row = 0
    rows = load<i32>(s.listed)
    if (rows == 0) {
      if (s.kind == DENSE_WEIGHTS && !accumulate) {
        memory.fill(gradient + s.weights, 0, <usize>(s.panelRows * s.columns) << 2)
        memory.fill(gradient + s.bias, 0, <usize>s.columns << 2)
      }
      return
    }
  }
  const first = <usize>row
  const source = (s.source ? s.source : observations + s.transposed) + first * s.sourceStride
  const weights = parameters + s.weights
  const bias = s.bias ? parameters + s.bias : 0
  const saved = s.saved + first * s.savedStride
  const slopes = s.slopes ? s.slopes + first * s.sourceStride : 0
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
      layerNorm(source, s.sourceStride, target, s.targetStride, weights, bias, saved, rows, s.groups, s.width, s.run, s.columns, EPSILON, slopes)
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
      // The derivative of the previous layer's activation needs that layer's output, which is this layer's input and lies in rows of the
      // same stride as `inner`.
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
        saved, rows, s.groups, s.width, s.run, s.columns, accumulate, s.add, slopes,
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
    case LIST_ROWS:
      listRows(source, s.sourceStride, s.inner, s.innerStride, s.offsets, rows, s.groups, s.width, s.mode)
      break
    case ADD_PLACES:
      addPlaces(s.inner, weights, rows, s.columns)
      break
    case PLACE_GRADIENT:
      columnSums(s.inner, <usize>s.columns << 2, gradient + s.weights, rows, s.columns, accumulate)
      break
    case POOL_ROWS:
      poolRows(saved, source, s.sourceStride, s.offsets, rows, s.width, s.mode)
      break
    case POOL_GRADIENT:
      poolGradient(saved, source, s.target, s.sourceStride, s.inner, s.offsets, rows, s.width, s.add)
      break
    case ADD_CONTEXT:
      addContext(saved, source, s.sourceStride, s.inner, s.offsets, rows, s.width)
      break
    case CONTEXT_GRADIENT:
      contextGradient(saved, s.target, s.targetStride, s.inner, s.offsets, rows, s.width, s.add)
      break
    case ADD_ROWS:
      addRows(s.inner, s.innerStride, source, s.sourceStride, s.offsets, rows, s.groups, s.run, s.width)
      break
    case TAKE_ROWS:
      takeRows(s.inner, s.innerStride, source, s.sourceStride, s.offsets, rows, s.groups, s.run, s.width)
      break
    case CLEAR:
      memory.fill(source, 0, <usize>rows * s.sourceStride)
      break
  }
}

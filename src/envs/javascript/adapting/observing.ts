/**
 * Flattens a custom environment's observations into one float32 row, with a table of its parts. Discrete values are one-hot encoded. Images
 * are laid out as [height, width, channels], even if the environment gives them channels-first. A sequence is a padded table (sequences.ts).
 */

import type { Offsets } from '../../../ports/files.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { product } from '../../../util/shapes.ts'
import { type ChoicesLeaf, type Leaf, leavesOf, type NumbersLeaf, refused } from '../../contract/declared.ts'
import { BYTE_MAX, HOLE, NUMBER_MAX, OBSERVATION_NUMBERS_MAX, ONE_HOT_MAX, PICTURE_SIDE_MIN } from '../../contract/limits.ts'
import { requireRoom, tooManyRows } from '../../contract/options/max-rows.ts'
import { subtractOffsets, withOpenOffsets } from '../../contract/options/offsets.ts'
import { elementText, holeTest, imageShape, sequencesIn } from '../../contract/spans.ts'
import type { BoxSpace, ObservationPart } from '../../contract/types.ts'
import { copyNumbers, isList, joined, valueAt, wrongObservation } from '../../contract/values.ts'
import { noteDeclaration } from './declarations.ts'
import { type Cell, type Piece, type RowsError, sequencePiece, unsetRows, widthOf } from './sequences.ts'

export interface ObservationForm {
  readonly space: BoxSpace
  /**
   * Flattens an observation. A Float32Array that needs no conversion is returned without a copy. Throws the error `observation` if the
   * observation does not fit the space, or has a value that is non-finite or too large outside the `partsWithHoles`. Throws
   * `too_many_rows` if a sequence exceeds `maxRows`, unless `beyond` is given. Each sequence then appends one list to `beyond`, with the
   * values of the rows that did not fit, without their presence flags.
   */
  row(observation: unknown, beyond?: number[][]): Float32Array
}

interface ExactForm extends ObservationForm {
  /** Like `row`, but in float64. */
  exact(observation: unknown, beyond?: number[][]): Float64Array
}

type Write = Piece['write']

/** The part name of an observation that is not a dict or a tuple. */
const WHOLE = 'observation'

/** In messages, the name of a row that is not a dict or a tuple. */
const ROW = 'row'

/**
 * Builds the flat space and the conversion for the observation space that an environment declares. `maxRows` is the number of rows that
 * each sequence holds; the default leaves room for very many. Throws the error `space` if `declared` is not a valid observation space.
 */
export function observationForm(declared: unknown, maxRows?: number, offsets: Offsets = []): ObservationForm {
  const form = formOf(declared, maxRows, (...overflow) => tooManyRows('The environment', ...overflow), requireRoom)
  if (offsets.length === 0) return form
  const sequences = sequencesIn(form.space)
  return {
    space: noteDeclaration(withOpenOffsets(form.space, offsets), declared),
    row: (observation) => new Float32Array(subtractOffsets(form.exact(observation), offsets, sequences)),
  }
}

/**
 * Like `observationForm`, but for a trained policy, which always passes `beyond` to `row`. The errors for too many rows have no advice on
 * training settings here, which keeps that code out of the policy's browser bundle.
 */
export function policyObservationForm(declared: unknown, maxRows?: number): ExactForm {
  const requireFew: typeof requireRoom = (rows, width) => {
    if (rows * width > OBSERVATION_NUMBERS_MAX) throw new RangeError('its Sequences are too large')
  }
  return formOf(declared, maxRows, (name) => new RangeError(`"${name}" has too many rows.`), requireFew)
}

function formOf(declared: unknown, maxRows: number | undefined, tooMany: RowsError, requireFit: typeof requireRoom): ExactForm {
  const leaves = leavesOf(declared, 'observationSpace')
  const pieces = piecesOf(leaves, maxRows, tooMany, requireFit)
  const size = pieces.reduce((sum, piece) => sum + piece.size, 0)
  if (size > OBSERVATION_NUMBERS_MAX)
    throw new GrapevineError(
      'space',
      'local',
      `observationSpace has ${size} numbers, over the limit of ${OBSERVATION_NUMBERS_MAX}; leave something out.`,
    )
  const [only] = pieces as [Piece]
  const alone = pieces.length === 1
  const space: BoxSpace = {
    kind: 'box',
    shape: alone ? shapeAlone(leaves[0]!, only) : [size],
    low: joined(pieces.map(({ low }) => low)),
    high: joined(pieces.map(({ high }) => high)),
    ...(alone && only.part.kind === 'vector' && !only.part.isSequence
      ? axesAlone(leaves[0]!, only)
      : { parts: pieces.map(({ part }) => part) }),
  }
  const simple = alone && only.asItIs && leaves[0]!.path.length === 0
  const mayBeHole = holeTest(space)
  const filled = <Row extends Float32Array | Float64Array>(row: Row, observation: unknown, beyond?: number[][]): Row => {
    if (row !== observation) {
      let at = 0
      for (const [i, piece] of pieces.entries()) {
        piece.write(valueAt(observation, leaves[i]!.path), row, at, beyond)
        at += piece.size
      }
    }
    let mended = row
    for (let i = nextWrong(row, 0); i >= 0; i = nextWrong(row, i + 1)) {
      if (!mayBeHole(i)) throw noNumber(row, i, elementText(space, i))
      // The environment's own array stays as it is.
      if (mended === observation) mended = row.slice() as Row
      mended[i] = HOLE
    }
    for (const rows of beyond ?? []) if (nextWrong(rows, 0) >= 0) throw noNumber(rows, nextWrong(rows, 0))
    return mended
  }
  return {
    space: noteDeclaration(space, declared),
    row(observation, beyond) {
      const isRow = simple && observation instanceof Float32Array && observation.length === size
      return filled(isRow ? observation : new Float32Array(size), observation, beyond)
    },
    exact: (observation, beyond) => filled(new Float64Array(size), observation, beyond),
  }
}

/**
 * The shape of an observation with a single part. Images and other three-dimensional boxes keep their shape, because convolutions
 * read it. Anything else is flat.
 */
function shapeAlone(leaf: Leaf, { part, size }: Piece): readonly number[] {
  if (part.kind === 'picture') return part.shape
  return leaf.kind === 'numbers' && leaf.shape.length === 3 ? leaf.shape : [size]
}

/**
 * The original axes of a single-part observation, if its shape does not show them. A three-dimensional box that is declared not to be an
 * image gets one flat axis.
 */
function axesAlone(leaf: Leaf, piece: Piece): Pick<BoxSpace, 'axes'> {
  const { axes = [piece.size] } = piece.part
  return axes.length === shapeAlone(leaf, piece).length ? {} : { axes }
}

function piecesOf(
  leaves: readonly Leaf[],
  maxRows: number | undefined,
  tooMany: RowsError,
  requireFit: typeof requireRoom,
): readonly Piece[] {
  const cells = leaves.map((leaf) => (leaf.kind === 'sequence' ? leaf.row.map(cellOf) : []))
  const width = cells.reduce((sum, row) => sum + (row.length > 0 ? widthOf(row) : 0), 0)
  const rows = maxRows ?? unsetRows(width)
  requireFit(rows, width)
  return leaves.map((leaf, i) => {
    const name = leaf.path.join('.') || WHOLE
    return leaf.kind === 'sequence' ? sequencePiece(name, cells[i]!, rows, tooMany) : pieceOf(name, leaf)
  })
}

function cellOf(leaf: ChoicesLeaf | NumbersLeaf): Cell {
  const piece = pieceOf(leaf.path.join('.') || ROW, leaf)
  if (piece.part.kind === 'vector') return { ...piece, path: leaf.path }
  const message =
    'A sequence in observationSpace has an image in each row, and rows must be numbers; give features of each image, or set "picture" to false.'
  throw refused(message)
}

function pieceOf(name: string, leaf: ChoicesLeaf | NumbersLeaf): Piece {
  if (leaf.kind === 'numbers') return numbersPiece(name, leaf)
  const { counts, starts, form } = leaf
  const size = form === 'bits' ? counts.length : counts.reduce((sum, n) => sum + n, 0)
  if (size > ONE_HOT_MAX) {
    const message = `"${name}" in observationSpace has ${size} categories, over the limit of ${ONE_HOT_MAX}; say the same with coordinates, in a box.`
    throw refused(message)
  }
  const write: Write = (value, out, at) => {
    const chosen = new Float32Array(counts.length)
    writeNumbers(value, chosen, 0, counts.length, name)
    if (form === 'bits') {
      out.set(chosen, at)
      return
    }
    let from = at
    for (const [i, n] of counts.entries()) {
      const choice = chosen[i]! - starts[i]!
      if (!Number.isInteger(choice) || choice < 0 || choice >= n) {
        throw wrongObservation(
          `${chosen[i]} as "${name}", which is none of ${starts[i]} to ${starts[i]! + n - 1}; correct it or its space.`,
        )
      }
      out[from + choice] = 1
      from += n
    }
  }
  const bounds = { low: new Float32Array(size), high: new Float32Array(size).fill(1) }
  return { part: { name, kind: 'vector', shape: [size] }, size, ...bounds, write, asItIs: form === 'bits' }
}

function numbersPiece(name: string, leaf: NumbersLeaf): Piece {
  const { low, high } = leaf
  const size = low.length
  const write: Write = (value, out, at) => {
    writeNumbers(value, out, at, size, name)
    if (leaf.shape.length > 1 && isList(valueAt(value, [0]))) requireAxes(value, leaf.shape, name)
  }
  const picture = pictureOf(leaf)
  const axes = leaf.shape.length > 1 && leaf.picture !== false && { axes: leaf.shape }
  if (picture === null) return { part: { name, kind: 'vector', shape: [size], ...axes }, size, low, high, write, asItIs: true }
  const { shape, turned } = picture
  const part: ObservationPart = { name, kind: 'picture', shape }
  if (!turned) return { part, size, low, high, write, asItIs: true }
  const [height, width, channels] = shape
  const turn = (from: ArrayLike<number>, out: Float32Array | Float64Array, at: number): void => {
    let next = at
    for (let pixel = 0; pixel < height * width; pixel++)
      for (let channel = 0; channel < channels; channel++) out[next++] = from[channel * height * width + pixel]!
  }
  const turnedBounds = (bounds: Float32Array): Float32Array => {
    const out = new Float32Array(size)
    turn(bounds, out, 0)
    return out
  }
  const planes = new Float32Array(size)
  return {
    part: { ...part, channelsFirst: true },
    size,
    low: turnedBounds(low),
    high: turnedBounds(high),
    write(value, out, at) {
      write(value, planes, 0)
      turn(planes, out, at)
    },
    asItIs: false,
  }
}

/**
 * The shape of a box that its space declares as an image, or else null. This fixes only the order of the flat observation, which stored
 * policies depend on. learn/defaults/images.ts decides from the values which parts a new run reads as images.
 */
export function pictureOf({ shape, low, high, picture }: NumbersLeaf): ReturnType<typeof imageShape> | null {
  if (picture === true && (shape.length < 2 || shape.length > 3)) {
    const message = `An image observation has two or three dimensions, and the one in observationSpace has ${shape.length}; leave out "picture", or give it a height and a width.`
    throw refused(message)
  }
  if (picture === false || shape.length < 2 || shape.length > 3) return null
  const image = imageShape(shape)
  const [height, width] = image.shape
  const looksLikeOne =
    Math.min(height, width) >= PICTURE_SIDE_MIN && low.every((bound) => bound === 0) && high.every((bound) => bound === BYTE_MAX)
  return picture === true || looksLikeOne ? image : null
}

/** Copies the numbers of `value` to `out` from index `at` on. Throws the error `observation` unless `value` consists of `size` numbers. */
function writeNumbers(value: unknown, out: Float32Array | Float64Array, at: number, size: number, name: string): void {
  const count = copyNumbers(value, out, at, at + size) - at
  if (count === size) return
  const what = name === WHOLE ? 'an observation' : name === ROW ? 'a row' : `"${name}"`
  const returned = Number.isNaN(count) ? `${what} that is not made of numbers` : `${what} of ${count} numbers`
  const isMissing = value === undefined && name !== WHOLE && name !== ROW
  const problem = isMissing ? `an observation without ${what}, which its space has` : `${returned}, but its space has ${size}`
  throw wrongObservation(`${problem}; correct one of them.`)
}

/**
 * Throws the error `observation` if the nested lists of `value` have other axes than `shape`, as a transposed image has. Adjacent axes may
 * be merged, and axes of length 1 added or left out, because neither changes the order of the numbers.
 */
function requireAxes(value: unknown, shape: readonly number[], name: string): void {
  const axes: number[] = []
  for (let inner = value; isList(inner); inner = inner[0]) axes.push(inner.length)
  const cuts = (lengths: readonly number[]) => lengths.map((_, i) => product(lengths.slice(0, i)))
  const allowed = cuts([...shape, 1])
  if (!cuts(axes).every((cut) => allowed.includes(cut)))
    throw wrongObservation(`"${name}" of shape [${axes}], but its space has [${shape}]; correct one of them.`)
}

/** The index of the first value from `start` on that is not finite or too large, or -1. */
function nextWrong(row: ArrayLike<number>, start: number): number {
  for (let i = start; i < row.length; i++) if (!(Math.abs(row[i]!) <= NUMBER_MAX)) return i
  return -1
}

function noNumber(row: ArrayLike<number>, i: number, element = String(i)): GrapevineError {
  const why = Number.isFinite(row[i]) ? 'too large to learn from' : 'not a finite number'
  return new GrapevineError('observation', 'local', `Element ${element} of the environment's observation is ${row[i]}, ${why}.`, {
    element: i,
  })
}

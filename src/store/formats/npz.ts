/**
 * Reads NumPy's .npz format: a zip file of .npy arrays, compressed or not. Only numeric arrays are read, so nothing is ever unpickled. Its
 * error messages are written to follow "Cannot read ...: ".
 */
import Zip from 'adm-zip'
import type { NamedArrays, NumericArray } from '../../ports/demonstrations.ts'
import { byteSize } from '../../util/byte-size.ts'
import { fromHalf } from '../../util/halves.ts'

/**
 * Lists the arrays of an .npz file, each as a function that unpacks it. `maxBytes` limits the total unpacked size, and is checked before
 * any array is unpacked. Unpacking checks an array's size and checksum. Numbers are rounded to float32, unless `isExact`.
 */
export function decodeNpz(bytes: Uint8Array, maxBytes: number, isExact = false): NamedArrays {
  const file = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const entries = attempt(
    () => new Zip(file, { noSort: true }).getEntries(),
    'it is no .npz file, or it is cut short; write one with numpy.savez',
  )
  const size = entries.reduce((sum, entry) => sum + entry.header.size, 0)
  if (size > maxBytes) throw new Error(`its arrays have ${byteSize(size)} when unpacked, over the limit of ${byteSize(maxBytes)}`)
  return new Map(
    entries.map((entry) => {
      const name = entry.entryName.replace(/\.npy$/, '')
      const unpacked = () => attempt(() => entry.getData(), damaged(name))
      return [name, () => arrayOf(name, unpacked(), isExact)]
    }),
  )
}

function attempt<T>(read: () => T, problem: string): T {
  try {
    return read()
  } catch (cause) {
    throw new Error(problem, { cause })
  }
}

const damaged = (name: string) => `its array "${name}" is damaged; save the file again`

/** The reader for each NumPy dtype, by its kind and size in bytes. */
const ELEMENTS: Readonly<Record<string, (view: DataView, at: number, little: boolean) => number>> = {
  b1: (view, at) => view.getUint8(at),
  u1: (view, at) => view.getUint8(at),
  i1: (view, at) => view.getInt8(at),
  u2: (view, at, little) => view.getUint16(at, little),
  i2: (view, at, little) => view.getInt16(at, little),
  u4: (view, at, little) => view.getUint32(at, little),
  i4: (view, at, little) => view.getInt32(at, little),
  u8: (view, at, little) => Number(view.getBigUint64(at, little)),
  i8: (view, at, little) => Number(view.getBigInt64(at, little)),
  f2: (view, at, little) => fromHalf(view.getUint16(at, little)),
  f4: (view, at, little) => view.getFloat32(at, little),
  f8: (view, at, little) => view.getFloat64(at, little),
}

function arrayOf(name: string, bytes: Buffer, isExact: boolean): NumericArray {
  if (bytes.length < 12 || bytes.toString('latin1', 0, 6) !== '\x93NUMPY') throw new Error(damaged(name))
  const start = bytes[6] === 1 ? 10 + bytes.readUInt16LE(8) : 12 + bytes.readUInt32LE(8)
  const header = bytes.toString('latin1', 10, start)
  const [, order, type = ''] = /'descr': *'([<>|=])([a-z]\d)'/.exec(header) ?? []
  const element = ELEMENTS[type]
  if (element === undefined)
    throw new Error(
      `its array "${name}" holds Python objects or text, and files are never unpickled; save arrays of numbers, with the episodes concatenated and one array for each key of a Dict, such as "${name}/KEY"`,
    )
  const shape = (/'shape': *\(([\d, ]*)\)/.exec(header)?.[1]?.match(/\d+/g) ?? []).map(Number)
  const [length, width] = [shape.reduce((product, size) => product * size, 1), Number(type[1])]
  if (start + length * width !== bytes.length) throw new Error(damaged(name))
  const view = new DataView(bytes.buffer, bytes.byteOffset + start)
  const isColumnMajor = /'fortran_order': *True/.test(header)
  const isBytes = type === 'u1' || type === 'b1'
  if (isBytes && !isColumnMajor) return { shape, data: new Uint8Array(view.buffer, view.byteOffset, length) }
  const data = new (isBytes ? Uint8Array : isExact && type !== 'f4' ? Float64Array : Float32Array)(length)
  for (let i = 0; i < length; i++) data[i] = element(view, width * (isColumnMajor ? columnMajor(i, shape) : i), order !== '>')
  return { shape, data }
}

/** Converts an element's row-major index to its column-major index. */
function columnMajor(index: number, shape: readonly number[]): number {
  let [rest, place] = [index, 0]
  for (let axis = shape.length - 1; axis >= 0; axis--) {
    place = place * shape[axis]! + (rest % shape[axis]!)
    rest = Math.floor(rest / shape[axis]!)
  }
  return place
}

/**
 * An arena stores one vector of the size of the parameters: the parameters themselves, a gradient or an optimiser moment. A TensorArena
 * keeps its values in the form in which they were last changed: a flat array, one tensor per slice (a named weight or bias), or native
 * TensorFlow variables. Other forms are created on demand and cached until the next change. The arena owns its tensors, so `tidy` does not
 * free them.
 */
import type { Tensor } from '@tensorflow/tfjs'
import type { Slice } from '../../ports/model.ts'
import type { Arena } from '../engine.ts'
import type { TfjsBackend } from './backend.ts'

export class TensorArena implements Arena {
  readonly #backend: TfjsBackend
  readonly #slices: readonly Slice[]
  readonly #array: Float32Array
  #isInArray = true
  #tensors: Tensor[] | null = null
  #variables: Tensor[] | null = null

  constructor(backend: TfjsBackend, slices: readonly Slice[], length: number) {
    this.#backend = backend
    this.#slices = slices
    this.#array = new Float32Array(length)
  }

  get length(): number {
    return this.#array.length
  }

  /** Whether the array is up to date, so that `values` copies nothing. */
  get isInArray(): boolean {
    return this.#isInArray
  }

  /** The values as a writable array. The tensors are dropped, because the caller may change the array. */
  get data(): Float32Array {
    this.values()
    this.dropTensors()
    return this.#array
  }

  /** The values as an array, which the caller must not change. */
  values(): Float32Array {
    if (!this.#isInArray) for (const [i, tensor] of this.tensors().entries()) this.#array.set(tensor.dataSync(), this.#slices[i]!.offset)
    this.#isInArray = true
    return this.#array
  }

  /** The values as one tensor per slice, valid until the next change. */
  tensors(): readonly Tensor[] {
    const { tf, native, use } = this.#backend
    use()
    this.#tensors ??=
      this.#variables?.map((variable) => tf.keep(native!.read(variable))) ??
      this.#slices.map((slice) => tf.keep(tf.tensor(part(this.#array, slice), [...slice.shape], 'float32')))
    return this.#tensors
  }

  /** The values as variables for the caller to update. Native TensorFlow only. */
  variables(): readonly Tensor[] {
    const { tf, native } = this.#backend
    this.#variables ??= this.tensors().map((tensor) => tf.keep(native!.variable(tensor)))
    tf.dispose(this.#tensors ?? [])
    this.#tensors = null
    this.#isInArray = false
    return this.#variables
  }

  setValues(values: Float32Array): void {
    this.dropTensors()
    this.#array.set(values)
  }

  /** Takes ownership of `tensors`, one for each slice. */
  setTensors(tensors: readonly Tensor[]): void {
    this.dropTensors()
    this.#tensors = tensors.map((tensor) => this.#backend.tf.keep(tensor))
    this.#isInArray = false
  }

  assign(from: Arena): void {
    const source = from as TensorArena
    // Tensors that were created from an array may share its memory, so copy the array instead of cloning them.
    if (source.isInArray) this.setValues(source.values())
    else this.setTensors(source.tensors().map((tensor) => tensor.clone()))
  }

  /** Frees the tensors and variables. Values that were not copied to the array are lost. */
  dropTensors(): void {
    this.#backend.tf.dispose([this.#tensors ?? [], this.#variables ?? []])
    this.#tensors = null
    this.#variables = null
    this.#isInArray = true
  }
}

export function part(data: Float32Array, slice: Slice): Float32Array {
  return data.subarray(slice.offset, slice.offset + slice.length)
}

/** Collects arrays that will lie one after the other in a GPU's memory, each of them once. */
export class Pieces {
  readonly all: Uint8Array[] = []
  readonly #addresses = new Map<Int32Array | Float32Array, number>()
  #words = 0

  /** The address of `array`, in words. The array is added if it is new. */
  address(array: Int32Array | Float32Array): number {
    if (!this.#addresses.has(array)) {
      this.#addresses.set(array, this.#words)
      this.all.push(new Uint8Array(array.buffer, array.byteOffset, array.byteLength))
      this.#words += array.length
    }
    return this.#addresses.get(array)!
  }
}

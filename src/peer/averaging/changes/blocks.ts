/** Where the parts of a message lie in a model's parameters: the blocks of a change, and the critic's last layer. */
import { tensorOf } from '../../../average/changes.ts'
import { arrayMaths } from '../../../engines/wasm/kernels/arrays.ts'
import { BLOCK_VALUES, blockBytes } from '../../../engines/wasm/kernels/bits.ts'
import { isCriticOutput } from '../../../envs/wrappers/values/units.ts'
import type { Slice } from '../../../ports/model.ts'
import type { Rounded } from '../../../wire/change.ts'
import type { Model } from '../statistics.ts'

export class Blocks {
  readonly count: number = 0
  /** The tensors that have blocks, each with the range of its blocks' numbers. */
  readonly tensors: (Slice & { readonly from: number; readonly to: number })[] = []
  /** The indices of the layer that PopArt rescales. Its change is mostly that rescaling, so the layer travels whole, and is averaged. */
  readonly critic: number[] = []
  /** That layer as a model of its own. */
  readonly criticModel: Model

  constructor(model: Model) {
    const slices: Slice[] = []
    for (const slice of model.slices) {
      if (model.criticNormaliser !== undefined && isCriticOutput(slice)) {
        slices.push({ ...slice, offset: this.critic.length })
        for (let i = 0; i < slice.length; i++) this.critic.push(slice.offset + i)
      } else {
        const from = this.count
        this.count += Math.ceil(slice.length / BLOCK_VALUES)
        this.tensors.push({ ...slice, from, to: this.count })
      }
    }
    this.criticModel = { ...model, slices }
  }

  criticOf(parameters: Float32Array): Float32Array {
    return Float32Array.from(this.critic, (index) => parameters[index]!)
  }

  round(values: Float32Array, form: Omit<Rounded, 'blocks'>): Rounded {
    const rounded = { ...form, blocks: new Uint8Array(form.count * blockBytes(form.bits)) }
    for (const [part, blocks] of this.#parts(values, rounded)) arrayMaths().roundBlocks(part, form.bits, blocks)
    return rounded
  }

  /** A copy of `values` [n] that is 0 outside the blocks of `form`. */
  within(values: Float32Array, form: Omit<Rounded, 'blocks'>): Float32Array {
    const copy = new Float32Array(values.length)
    for (const [part] of this.#parts(values, { ...form, blocks: new Uint8Array() }))
      copy.set(part, (part.byteOffset - values.byteOffset) / values.BYTES_PER_ELEMENT)
    return copy
  }

  /** Adds `rounded` to `values` [n], and returns `values`. */
  add(values: Float32Array, rounded: Rounded): Float32Array {
    for (const [part, blocks] of this.#parts(values, rounded)) arrayMaths().addBlocks(part, rounded.bits, blocks)
    return values
  }

  *#parts(values: Float32Array, { bits, first, count, blocks }: Rounded): Generator<[Float32Array, Uint8Array]> {
    for (const start of [first, first - this.count])
      for (const tensor of this.tensors) {
        const from = Math.max(tensor.from, start)
        const to = Math.min(tensor.to, start + count)
        if (from >= to) continue
        const part = tensorOf(values, tensor).subarray((from - tensor.from) * BLOCK_VALUES, (to - tensor.from) * BLOCK_VALUES)
        yield [part, blocks.subarray((from - start) * blockBytes(bits), (to - start) * blockBytes(bits))]
      }
  }
}

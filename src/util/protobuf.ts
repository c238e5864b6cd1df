/** The subset of the protobuf wire format that ONNX and TensorBoard need: varint, float, double, bytes, text and nested message fields. */
import { joined } from './bytes.ts'
export class Message {
  readonly #parts: Uint8Array[] = []

  /** `value` must be a non-negative integer. */
  varint(field: number, value: number): this {
    return this.#put(field, 0, varint(value))
  }

  /** Writes -1 as a 64-bit two's complement varint. */
  minusOne(field: number): this {
    return this.#put(field, 0, Uint8Array.of(255, 255, 255, 255, 255, 255, 255, 255, 255, 1))
  }

  float(field: number, value: number): this {
    return this.#put(field, 5, new Uint8Array(Float32Array.of(value).buffer))
  }

  double(field: number, value: number): this {
    return this.#put(field, 1, new Uint8Array(Float64Array.of(value).buffer))
  }

  bytes(field: number, value: Uint8Array): this {
    return this.#put(field, 2, varint(value.length), value)
  }

  text(field: number, value: string): this {
    return this.bytes(field, new TextEncoder().encode(value))
  }

  message(field: number, value: Message): this {
    return this.bytes(field, value.encode())
  }

  encode(): Uint8Array {
    return joined(this.#parts)
  }

  #put(field: number, wireType: number, ...parts: readonly Uint8Array[]): this {
    this.#parts.push(varint(field * 8 + wireType), ...parts)
    return this
  }
}

function varint(value: number): Uint8Array {
  const bytes: number[] = []
  let rest = value
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push((rest % 128) + 128)
  return Uint8Array.of(...bytes, rest)
}

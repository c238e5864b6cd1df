/** Writes the fields of a protobuf message by their numbers, because ONNX and TensorBoard need too few of them to justify their schemas. */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire'

export class Message {
  readonly #writer = new BinaryWriter()

  /** `value` must be an integer, and is written as an int64. */
  varint(field: number, value: number): this {
    this.#writer.tag(field, WireType.Varint).int64(value)
    return this
  }

  float(field: number, value: number): this {
    this.#writer.tag(field, WireType.Bit32).float(value)
    return this
  }

  double(field: number, value: number): this {
    this.#writer.tag(field, WireType.Bit64).double(value)
    return this
  }

  bytes(field: number, value: Uint8Array): this {
    this.#writer.tag(field, WireType.LengthDelimited).bytes(value)
    return this
  }

  text(field: number, value: string): this {
    return this.bytes(field, new TextEncoder().encode(value))
  }

  message(field: number, value: Message): this {
    return this.bytes(field, value.encode())
  }

  encode(): Uint8Array {
    // `finish` empties the writer, and a message may be part of several others.
    const bytes = this.#writer.finish()
    this.#writer.raw(bytes)
    return bytes
  }
}

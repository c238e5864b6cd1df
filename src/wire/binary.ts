/**
 * Reads and writes fixed little-endian layouts. A `Reader` checks every length against the available bytes before it reads, and throws an
 * error supplied by its caller. A `Writer` fills a buffer whose exact size is known in advance.
 */
import { GrapevineError } from '../util/errors.ts'

const TWO_32 = 4_294_967_296

/** Builds the error for malformed input. `problem` is a clause for the message, and `truncated` is true if the input ended too early. */
export type Refusal = (problem: string, truncated: boolean) => GrapevineError

export class Reader {
  readonly #bytes: Uint8Array
  readonly #view: DataView
  readonly #refuse: Refusal
  #offset = 0

  constructor(bytes: Uint8Array, refuse: Refusal) {
    this.#bytes = bytes
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.#refuse = refuse
  }

  get remaining(): number {
    return this.#bytes.length - this.#offset
  }

  u8(): number {
    return this.#view.getUint8(this.#advance(1))
  }

  u32(): number {
    return this.#view.getUint32(this.#advance(4), true)
  }

  /** A non-negative integer of at most 53 bits in eight bytes. */
  u53(): number {
    const offset = this.#advance(8)
    const value = this.#view.getUint32(offset + 4, true) * TWO_32 + this.#view.getUint32(offset, true)
    if (!Number.isSafeInteger(value)) throw this.#refuse('a number is over 2^53', false)
    return value
  }

  f32(): number {
    return this.#view.getFloat32(this.#advance(4), true)
  }

  f64(): number {
    return this.#view.getFloat64(this.#advance(8), true)
  }

  /** A view of the next `length` bytes. */
  bytes(length: number): Uint8Array {
    const offset = this.#advance(length)
    return this.#bytes.subarray(offset, offset + length)
  }

  /** Reads `length` bytes as printable ASCII without spaces, the character set of addresses and codes. */
  ascii(length: number): string {
    const bytes = this.bytes(length)
    for (const byte of bytes) if (byte <= 0x20 || byte >= 0x7f) throw this.#refuse('a text has characters that do not belong there', false)
    return String.fromCharCode(...bytes)
  }

  /** Throws if any bytes remain unread. */
  end(): void {
    if (this.remaining > 0) throw this.#refuse(`${this.remaining} bytes follow after its end`, false)
  }

  #advance(length: number): number {
    if (length > this.remaining) throw this.#refuse(`it ends ${length - this.remaining} bytes too early`, true)
    const offset = this.#offset
    this.#offset += length
    return offset
  }
}

export class Writer {
  readonly bytes: Uint8Array
  readonly #view: DataView
  #offset = 0

  /** Writes into `bytes` if given, and otherwise allocates `length` bytes. */
  constructor(length: number, bytes: Uint8Array = new Uint8Array(length)) {
    this.bytes = bytes
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  }

  u8(value: number): void {
    this.#view.setUint8(this.#advance(1), value)
  }

  u32(value: number): void {
    this.#view.setUint32(this.#advance(4), value, true)
  }

  /** Throws `bad_value` unless `value` is an integer in [0, 2^53). */
  u53(value: number): void {
    if (!Number.isSafeInteger(value) || value < 0) {
      throw new GrapevineError(
        'bad_value',
        'local',
        `A counter must be a whole number from 0 to 2^53, not ${value}; this is a bug of ours.`,
      )
    }
    const offset = this.#advance(8)
    this.#view.setUint32(offset, value % TWO_32, true)
    this.#view.setUint32(offset + 4, Math.floor(value / TWO_32), true)
  }

  f32(value: number): void {
    this.#view.setFloat32(this.#advance(4), value, true)
  }

  f64(value: number): void {
    this.#view.setFloat64(this.#advance(8), value, true)
  }

  set(bytes: Uint8Array): void {
    this.bytes.set(bytes, this.#advance(bytes.length))
  }

  /** The next `length` bytes, for the caller to fill. */
  reserve(length: number): Uint8Array {
    const offset = this.#advance(length)
    return this.bytes.subarray(offset, offset + length)
  }

  #advance(length: number): number {
    const offset = this.#offset
    this.#offset += length
    return offset
  }
}

/**
 * Decodes a whole message of a request-response protocol, which is a byte for its kind and then the fields that `read` reads. `read`
 * returns null for an unknown kind. A request of an unknown kind throws `unknown_request`, because it may come from a later version.
 */
export function decodeWhole<T>(
  bytes: Uint8Array,
  what: 'a request' | 'an answer',
  maxBytes: number,
  refuse: Refusal,
  read: (kind: number, reader: Reader) => T | null,
): T {
  if (bytes.length > maxBytes) throw refuse(`${what} of ${bytes.length} bytes is over the limit of ${maxBytes}`, false)
  const reader = new Reader(bytes, refuse)
  const kind = reader.u8()
  const message = read(kind, reader)
  if (message === null && what === 'an answer') throw refuse(`an answer of kind ${kind} is not known here`, false)
  if (message === null)
    throw new GrapevineError('unknown_request', 'peer', `A peer asked for something this version does not know (kind ${kind}).`)
  reader.end()
  return message
}

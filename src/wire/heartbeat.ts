/**
 * A heartbeat shows that its sender is alive, and reports its status. It has at most MAX_HEARTBEAT_BYTES. It has no sender field, because
 * the sender is the peer that signed the message.
 *
 * Layout, little-endian: magic GVBN, major, minor, flags, number of addresses (8 bytes in all); the COUNTS (8 each); mean return as float64;
 * the sketch's scale as float32, and its 256 values as float16; then the suffix that all addresses share (usually /p2p/<id>), and each
 * address without that suffix. A length byte precedes the suffix and each address.
 */
import { fromString } from 'uint8arrays/from-string'
import { byReach } from '../util/addresses/address-reach.ts'
import { GrapevineError } from '../util/errors.ts'
import { Reader, Writer } from './binary.ts'
import { readHalves, writeHalves } from './floats.ts'
import { MAX_ADDRESS_CHARACTERS, MAX_HEARTBEAT_ADDRESSES, MAX_HEARTBEAT_BYTES, SKETCH_BUCKETS } from './limits.ts'
import { PROTOCOL_VERSION } from './protocol.ts'

export interface Heartbeat {
  /** A number that rises each time the sender restarts. */
  readonly incarnation: number
  /** Orders the heartbeats that the sender has sent since it last started. */
  readonly sequence: number
  /** The number of averaging rounds that the sender has reached. */
  readonly epoch: number
  /** The number of updates that produced the parameters which `sketch` describes. */
  readonly version: number
  /** The environment steps that the sender has taken itself. */
  readonly steps: number
  /** Mean return of the last 100 episodes; null before the first. */
  readonly returnMean: number | null
  /** The environment steps that the sender's model has learned from, including other peers' (peer/membership/learned.ts). */
  readonly learnedSteps: number
  /** The environment steps that produced the sender's latest parameter change. */
  readonly roundSteps: number
  /** The environment steps that the sender took and then lost in crashes. They still count towards the swarm's total. */
  readonly lostSteps: number
  /** The sender's monotonic clock. */
  readonly clockMs: number
  /**
   * A count sketch [SKETCH_BUCKETS] of the parameters minus the initial ones: a random projection from which peers estimate the distances
   * between their replicas. Encoding changes each value by at most 2^-11 of itself plus 2^-25 of the largest value.
   */
  readonly sketch: Float32Array
  /** True while the sender has paused learning. */
  readonly holding: boolean
  readonly leaving: boolean
  /**
   * True if the sender only watches the swarm, without learning or averaging. Other peers do not average with it, and leave its sketch out
   * of their swarm estimates.
   */
  readonly observing: boolean
  readonly addresses: readonly string[]
}

const MAGIC = [0x47, 0x56, 0x42, 0x4e]
const HOLDING = 1
const LEAVING = 2
const HAS_RETURN = 4
const OBSERVING = 8

const COUNTS = ['incarnation', 'sequence', 'epoch', 'version', 'steps', 'learnedSteps', 'roundSteps', 'lostSteps', 'clockMs'] as const

type Counts = Record<(typeof COUNTS)[number], number>

const FIXED_BYTES = 8 + COUNTS.length * 8 + 8 + 4 + 2 * SKETCH_BUCKETS

/** Addresses are sorted with the most widely reachable first. Those that do not fit are left out. */
export function encodeHeartbeat(heartbeat: Heartbeat): Uint8Array {
  const { suffix, stems } = fit(heartbeat.addresses)
  const writer = new Writer(FIXED_BYTES + stems.reduce((sum, stem) => sum + 1 + stem.length, 1 + suffix.length))
  for (const byte of [...MAGIC, ...PROTOCOL_VERSION]) writer.u8(byte)
  const state = (heartbeat.holding ? HOLDING : 0) | (heartbeat.leaving ? LEAVING : 0) | (heartbeat.observing ? OBSERVING : 0)
  writer.u8(state | (heartbeat.returnMean === null ? 0 : HAS_RETURN))
  writer.u8(stems.length)
  for (const name of COUNTS) writer.u53(heartbeat[name])
  writer.f64(heartbeat.returnMean ?? 0)
  writeSketch(writer, heartbeat.sketch)
  for (const part of [suffix, ...stems]) {
    writer.u8(part.length)
    writer.set(fromString(part, 'ascii'))
  }
  return writer.bytes
}

/**
 * Caches decoded heartbeats. Simulated peers all receive the same byte array; without the cache, a thousand peers would hold a million
 * copies.
 */
const decoded = new WeakMap<Uint8Array, Heartbeat>()

/** Throws `protocol_version` or `bad_beacon` (the sender's fault). `bytes` must not change afterwards. */
export function decodeHeartbeat(bytes: Uint8Array): Heartbeat {
  const known = decoded.get(bytes)
  if (known !== undefined) return known
  const heartbeat = read(bytes)
  decoded.set(bytes, heartbeat)
  return heartbeat
}

function read(bytes: Uint8Array): Heartbeat {
  if (bytes.length > MAX_HEARTBEAT_BYTES) throw badHeartbeat(`it is ${bytes.length} bytes long, over the limit of ${MAX_HEARTBEAT_BYTES}`)
  const reader = new Reader(bytes, badHeartbeat)
  for (const byte of MAGIC) if (reader.u8() !== byte) throw badHeartbeat('it does not begin like one')
  const major = reader.u8()
  const minor = reader.u8()
  if (major !== PROTOCOL_VERSION[0]) {
    throw new GrapevineError(
      'protocol_version',
      'peer',
      `A heartbeat speaks protocol ${major}.${minor}, we speak ${PROTOCOL_VERSION.join('.')}.`,
    )
  }
  const flags = reader.u8()
  if (flags > (HOLDING | LEAVING | HAS_RETURN | OBSERVING)) throw badHeartbeat('it has unknown flags')
  const addressCount = reader.u8()
  if (addressCount > MAX_HEARTBEAT_ADDRESSES)
    throw badHeartbeat(`it has ${addressCount} addresses, over the limit of ${MAX_HEARTBEAT_ADDRESSES}`)
  const counts = Object.fromEntries(COUNTS.map((name) => [name, reader.u53()])) as Counts
  const returnMean = reader.f64()
  if (!Number.isFinite(returnMean)) throw badHeartbeat('its mean return is not finite')
  const sketch = readSketch(reader)
  const suffix = reader.ascii(reader.u8())
  const addresses: string[] = []
  for (let i = 0; i < addressCount; i++) {
    const address = reader.ascii(reader.u8()) + suffix
    if (address.length === 0 || address.length > MAX_ADDRESS_CHARACTERS) throw badHeartbeat(`an address has ${address.length} characters`)
    addresses.push(address)
  }
  reader.end()
  return {
    ...counts,
    returnMean: (flags & HAS_RETURN) === 0 ? null : returnMean,
    sketch,
    holding: (flags & HOLDING) !== 0,
    leaving: (flags & LEAVING) !== 0,
    observing: (flags & OBSERVING) !== 0,
    addresses,
  }
}

/** Writes the sketch as float16, divided by its largest magnitude so that the limited range of float16 does not matter. */
function writeSketch(writer: Writer, sketch: Float32Array): void {
  let scale = 0
  for (const value of sketch) scale = Math.max(scale, Math.abs(value))
  // The learner reports non-finite parameters. The heartbeat must still be sent, so it carries a zero sketch.
  if (!Number.isFinite(scale)) scale = 0
  writer.f32(scale)
  writeHalves(scale === 0 ? new Float32Array(SKETCH_BUCKETS) : sketch.map((value) => value / scale), writer.reserve(2 * SKETCH_BUCKETS))
}

function readSketch(reader: Reader): Float32Array {
  const scale = reader.f32()
  if (!Number.isFinite(scale) || scale < 0) throw badHeartbeat('the scale of its sketch is no magnitude')
  const sketch = new Float32Array(SKETCH_BUCKETS)
  readHalves(reader.bytes(2 * SKETCH_BUCKETS), sketch)
  for (let b = 0; b < SKETCH_BUCKETS; b++) {
    if (!(Math.abs(sketch[b]!) <= 1)) throw badHeartbeat('its sketch has values over its scale')
    sketch[b]! *= scale
  }
  return sketch
}

/** Splits as many addresses as fit in a heartbeat into their longest common suffix and the remaining stems. */
function fit(addresses: readonly string[]): { suffix: string; stems: string[] } {
  const usable = addresses.filter((address) => /^[\x21-\x7e]+$/.test(address) && address.length <= MAX_ADDRESS_CHARACTERS)
  let kept = byReach(usable).slice(0, MAX_HEARTBEAT_ADDRESSES)
  for (;;) {
    const suffix = commonEnd(kept)
    const stems = kept.map((address) => address.slice(0, address.length - suffix.length))
    const length = stems.reduce((sum, stem) => sum + 1 + stem.length, 1 + suffix.length)
    if (FIXED_BYTES + length <= MAX_HEARTBEAT_BYTES) return { suffix, stems }
    kept = kept.slice(0, -1)
  }
}

function commonEnd(texts: readonly string[]): string {
  const [first = '', ...others] = texts
  let length = first.length
  for (const other of others) {
    length = Math.min(length, other.length)
    while (length > 0 && other.slice(-length) !== first.slice(-length)) length--
  }
  return length === 0 ? '' : first.slice(-length)
}

function badHeartbeat(problem: string): GrapevineError {
  return new GrapevineError('bad_beacon', 'peer', `A heartbeat was refused: ${problem}.`)
}

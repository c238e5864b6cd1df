/**
 * Encodes event files as TensorBoard reads them: a sequence of TFRecords, each an `Event` of protocol buffers. This file does no I/O.
 *
 * Record: length as uint64, its masked CRC-32C, the event, its masked CRC-32C; all little-endian.
 * Event: wall_time = 1 (double), step = 2 (int64), file_version = 3 (string), summary = 5.
 * Summary: value = 1 (tag = 1, simple_value = 2 float).
 */
import crc32c from 'crc-32/crc32c.js'
import { Message } from '../../util/protobuf.ts'

/** The first record of a file. */
export function fileHeader(unixSeconds: number): Uint8Array {
  return record(new Message().double(1, unixSeconds).text(3, 'brain.Event:2').encode())
}

/** A record with one scalar per tag at `step`, which must be a non-negative integer. */
export function scalars(unixSeconds: number, step: number, values: Readonly<Record<string, number>>): Uint8Array {
  const summary = new Message()
  for (const [tag, value] of Object.entries(values)) summary.message(1, new Message().text(1, tag).float(2, value))
  return record(new Message().double(1, unixSeconds).varint(2, step).message(5, summary).encode())
}

function record(event: Uint8Array): Uint8Array {
  const out = new Uint8Array(16 + event.length)
  const view = new DataView(out.buffer)
  view.setUint32(0, event.length, true)
  out.set(event, 12)
  view.setUint32(8, maskedCrc(out.subarray(0, 8)), true)
  view.setUint32(12 + event.length, maskedCrc(out.subarray(12, 12 + event.length)), true)
  return out
}

/** TFRecord's mask: rotated right by 15 bits, plus a constant. */
function maskedCrc(data: Uint8Array): number {
  const crc = crc32c.buf(data)
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0
}

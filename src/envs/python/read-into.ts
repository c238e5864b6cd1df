/** Reading a child's output without new memory for each answer. */
import { Socket, type SocketConstructorOpts } from 'node:net'
import type { Readable } from 'node:stream'

/**
 * Passes on what `output` says, each time in the same `buffer`. The stream that Node makes of a child's output takes 64 KiB of new memory for each
 * answer, which costs more than a small step; only a socket of one's own can be told to do without, so one takes over the handle.
 */
export function readInto(buffer: Uint8Array, output: Readable, take: (chunk: Uint8Array) => void): Socket {
  const callback = (length: number): boolean => {
    take(buffer.subarray(0, length))
    return true
  }
  const { _handle: handle } = output as Readable & { readonly _handle?: unknown }
  return new Socket({ handle, readable: true, writable: false, onread: { buffer, callback } } as SocketConstructorOpts).resume()
}

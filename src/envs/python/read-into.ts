/** Reads a child process's output without allocating memory for each answer. */
import { Socket, type SocketConstructorOpts } from 'node:net'
import type { Readable } from 'node:stream'

/**
 * Passes each chunk of `output` to `take`, always in the same `buffer`. Node's stream for a child's output allocates 64 KiB per answer,
 * which costs more than a small step. Only a newly constructed socket can be given a reusable buffer, so a new socket takes over the
 * stream's handle.
 */
export function readInto(buffer: Uint8Array, output: Readable, take: (chunk: Uint8Array) => void): Socket {
  const callback = (length: number): boolean => {
    take(buffer.subarray(0, length))
    return true
  }
  const { _handle: handle } = output as Readable & { readonly _handle?: unknown }
  return new Socket({ handle, readable: true, writable: false, onread: { buffer, callback } } as SocketConstructorOpts).resume()
}

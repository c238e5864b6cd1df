/**
 * Server-Sent Events to the open pages. If a page does not read and MAX_UNSENT_BYTES are queued for it, its connection is closed, and its
 * browser reconnects.
 */
import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { LAST_MESSAGE_MS, MAX_STREAMS, MAX_UNSENT_BYTES } from '../limits.ts'

export class Streams {
  readonly #open = new Set<ServerResponse>()
  readonly #onCount: (open: number) => void

  /** `onCount` is called with the number of open streams whenever it changes. */
  constructor(onCount: (open: number) => void = () => undefined) {
    this.#onCount = onCount
  }

  get size(): number {
    return this.#open.size
  }

  /** Starts a stream on `response`. If there are too many streams, returns false without responding. */
  add(response: ServerResponse): boolean {
    if (this.#open.size >= MAX_STREAMS) return false
    response.writeHead(200, { 'content-type': 'text/event-stream; charset=utf-8', 'x-accel-buffering': 'no' })
    // The browser's reconnection delay, in milliseconds.
    response.write('retry: 1000\n\n')
    this.#open.add(response)
    response.once('close', () => {
      this.#open.delete(response)
      this.#onCount(this.#open.size)
    })
    this.#onCount(this.#open.size)
    return true
  }

  /** Sends a message to all streams. */
  send(name: string, data: unknown): void {
    if (this.#open.size === 0) return
    const message = `event: ${name}\ndata: ${JSON.stringify(data)}\n\n`
    for (const response of this.#open) {
      if (response.writableLength > MAX_UNSENT_BYTES) response.destroy()
      else response.write(message)
    }
  }

  /** Resolves when the last messages have left, or LAST_MESSAGE_MS have passed. */
  async close(): Promise<void> {
    const signal = AbortSignal.timeout(LAST_MESSAGE_MS)
    await Promise.allSettled([...this.#open].map((response) => once(response.end(), 'close', { signal })))
  }
}

/**
 * The listeners to a peer's events. If a listener throws, the error is logged and the others are still called. After `tellLast`, no
 * listener is called again.
 */

import type { PeerEvent } from '../observe/events.ts'
import type { Log } from '../ports/log.ts'
import { messageOf } from '../util/errors.ts'
import { MAX_UNREAD_EVENTS } from './limits.ts'

export class Listeners {
  readonly #log: Log
  readonly #listeners = new Set<(event: PeerEvent) => void>()
  #over = false

  constructor(log: Log) {
    this.#log = log
  }

  /** The returned function unsubscribes. */
  add(listener: (event: PeerEvent) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /**
   * A stream of all further events, which ends after the last one. At most MAX_UNREAD_EVENTS are buffered, and events beyond that are
   * dropped.
   */
  stream(): ReadableStream<PeerEvent> {
    let leave = () => {}
    const start = (controller: ReadableStreamDefaultController<PeerEvent>) => {
      leave = this.add((event) => {
        if (controller.desiredSize! > 0) controller.enqueue(event)
        if (event.event === 'stopped') controller.close()
      })
      if (this.#over) controller.close()
    }
    return new ReadableStream({ start, cancel: () => leave() }, { highWaterMark: MAX_UNREAD_EVENTS })
  }

  tell(event: PeerEvent): void {
    if (this.#over) return
    for (const listener of [...this.#listeners]) {
      try {
        listener(event)
      } catch (error) {
        const message = messageOf(error)
        this.#log.error('a listener for events failed', { event: event.event, message })
      }
    }
  }

  tellLast(event: PeerEvent): void {
    this.tell(event)
    this.#over = true
  }
}

/** The channel to a server in the caller's own thread. A request is a plain call, which is made when its answer is needed. */
import type { Channel, Channels, Requests, Rows, Server } from './protocol.ts'

export function inlineChannels(server: Server): Channels {
  return {
    offer: server.offer,
    all: [new InlineChannel(server)],
    overlap: server.ahead !== undefined,
    ...(server.taken && { taken: server.taken }),
    wait: () => undefined,
    close: () => server.close(),
  }
}

class InlineChannel implements Channel {
  readonly #server: Server
  #method: keyof Requests = 'reset'
  #argument: unknown

  constructor(server: Server) {
    this.#server = server
  }

  get rows(): Rows {
    return this.#server.rows
  }

  send(method: keyof Requests, argument?: unknown): void {
    this.#method = method
    this.#argument = argument
    if (method === 'step') this.#server.ahead?.beginStep()
  }

  isAnswered(): boolean {
    return this.#server.ahead?.haveSettled() ?? true
  }

  answer(): unknown {
    return this.#method === 'step' ? this.#server.step() : this.#server[this.#method](this.#argument as never)
  }
}

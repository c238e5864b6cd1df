/**
 * Wraps a browser tab's WebSocket as the socket that libp2p's TCP connections expect. Writes that queue up together are sent as one
 * message.
 */
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import type { WebSocket } from 'ws'

export class TabSocket extends Duplex {
  readonly #web: WebSocket
  readonly #socket: Socket

  constructor(web: WebSocket, socket: Socket) {
    super()
    this.#web = web
    this.#socket = socket
    web.on('message', (data: Buffer) => {
      if (!this.push(data)) web.pause()
    })
    web.once('close', () => {
      this.push(null)
      this.destroy()
    })
    web.on('error', (error) => this.destroy(error))
    socket.on('timeout', () => this.emit('timeout'))
  }

  get remoteAddress(): string | undefined {
    return this.#socket.remoteAddress
  }

  get remotePort(): number | undefined {
    return this.#socket.remotePort
  }

  get bytesRead(): number {
    return this.#socket.bytesRead
  }

  get bytesWritten(): number {
    return this.#socket.bytesWritten
  }

  setTimeout(ms: number): this {
    this.#socket.setTimeout(ms)
    return this
  }

  destroySoon(): void {
    this.end(() => this.destroy())
  }

  resetAndDestroy(): this {
    return this.destroy()
  }

  override _read(): void {
    if (this.#web.isPaused) this.#web.resume()
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error) => void): void {
    this.#web.send(chunk, done)
  }

  override _writev(pieces: readonly { readonly chunk: Buffer }[], done: (error?: Error) => void): void {
    this.#web.send(Buffer.concat(pieces.map(({ chunk }) => chunk)), done)
  }

  override _final(done: () => void): void {
    this.#web.close()
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#web.terminate()
    done(error)
  }
}

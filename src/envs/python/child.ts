/**
 * One Python child, seen from the thread that owns its pipes: one request at a time, each with a deadline that begins again with each call of an instance. Whatever goes wrong with the
 * process itself (killed, ended, silent past the deadline, frames that make no sense) rejects with ChildFailure, what Python refuses in words
 * and a start past its deadline with a GrapevineError. After either the child is only good for `stop`.
 */

import { once } from 'node:events'
import { closeSync, write } from 'node:fs'
import { assignment } from '../../util/advice.ts'
import { showPrinted } from '../../util/prints.ts'
import { pixelPicture } from '../picture.ts'
import { decodeHeader, HEADER_BYTES, type Header, isRowsLength, KIND, newFrame, type RowsLayout, setSequence } from './frames.ts'
import { endProcess } from './interpreter.ts'
import type { Started, WorkerProcess } from './life/start.ts'
import type { Warden } from './life/warden.ts'
import { ANSWER_BUFFER_BYTES, LAST_WORDS_CHARACTERS, LAST_WORDS_MS, PICTURE_BYTES_MAX, TEXT_BYTES_MAX } from './limits.ts'
import type { Drawn } from './plan.ts'
import { readInto } from './read-into.ts'
import { ending, refused, slowStart, startFailure } from './tasks/refusals.ts'

/** The process is lost; `message` continues "it ...". */
export class ChildFailure extends Error {
  /** A sentence that says what to do, or nothing. */
  readonly advice: string

  constructor(message: string, advice = '') {
    super(message)
    this.advice = advice
  }
}

/** An episode that was lost, and the environment made anew (`reason` continues "it ..."), or one that ended with an `info`. `row` counts from the first of the child. */
export type RowNotice = { readonly row: number } & (
  | { readonly reason: string }
  | { readonly info: unknown }
  | { readonly goalInfos: readonly string[] }
)

/** Rows that answer a step which the caller wrote to the child itself. */
export interface Steps {
  /** Where they go; null: no step of this number is under way. */
  target(sequence: number): NonNullable<Request['rows']> | null
  /** They are there: so many bytes. */
  answered(length: number): void
  /** The child is lost while no request of this thread is under way. */
  lost(error: Error): void
  /** Another call of one of its instances begins, in whatever request. */
  alive(): void
}

interface Request {
  readonly expects: number
  /** Where rows are written to, and how long they may be; null for an answer in JSON. */
  readonly rows: { readonly into: Uint8Array; readonly layout: RowsLayout } | null
  readonly resolve: (payload: Uint8Array) => void
  readonly reject: (error: Error) => void
}

export class PythonChild {
  readonly #id: string
  readonly #python: string
  readonly #onNotice: (notice: RowNotice) => void
  readonly #steps: Steps
  /** Where requests are written; null: to the stream of the process. */
  #requests: number | null
  readonly #process: WorkerProcess
  readonly #exited: Promise<unknown>
  readonly #warden: Warden
  /** Of the request under way. */
  #deadline: NodeJS.Timeout | null = null
  /** Hears of every sign of life while it is ending. */
  #closing: (() => void) | null = null
  #stopping: Promise<void> | null = null
  readonly #header = new Uint8Array(HEADER_BYTES)
  #headerBytes = 0
  #incoming: { readonly header: Header; readonly payload: Uint8Array } | null = null
  /** Whether what comes in answers the caller. */
  #direct = false
  #payloadBytes = 0
  #request: Request | null = null
  #sequence = 0
  #lastWords = ''
  /** A line that it has begun to print. */
  #printed = ''
  /** Why no request is taken any more. */
  #over: Error | null = null

  /**
   * `id` is how the person named the task, for messages; `onNotice` hears of episodes before the answer that shows them. What the task prints is
   * shown where it is the person's own.
   */
  constructor(id: string, python: string, started: Started, isOwn: boolean, onNotice: (notice: RowNotice) => void, steps: Steps) {
    this.#id = id
    this.#python = python
    this.#onNotice = onNotice
    this.#steps = steps
    this.#process = started.process
    this.#requests = started.requests
    this.#warden = started.warden
    const { stdin, stdout, stderr } = this.#process
    this.#exited = new Promise<void>((resolve) => {
      this.#process.once('exit', () => resolve())
      this.#process.once('error', (error) => {
        this.#end(startFailure(id, python, error))
        resolve()
      })
    })
    this.#process.once('exit', (code, signal) => this.#onExit(code, signal))
    const answers = readInto(new Uint8Array(ANSWER_BUFFER_BYTES), stdout, (chunk) => this.#onData(chunk))
    stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#lastWords = (this.#lastWords + text).slice(-LAST_WORDS_CHARACTERS)
      if (isOwn) this.#show(text)
    })
    // A pipe that breaks says nothing that the exit does not say better.
    for (const pipe of [stdin, answers, stderr]) pipe?.on('error', () => undefined)
  }

  /** Where the caller may write steps itself; null: nowhere. */
  get requests(): number | null {
    return this.#over === null ? this.#requests : null
  }

  /** Undefined when the process never started. */
  get pid(): number | undefined {
    return this.#process.pid
  }

  /** The answer to `open` or `move`, as JSON says it. */
  async tell(kind: 'open' | 'move', request: unknown, timeoutMs: number): Promise<unknown> {
    const text = new TextEncoder().encode(JSON.stringify(request))
    const frame = newFrame(KIND[kind], text.length)
    frame.set(text, HEADER_BYTES)
    const answer = readJson(await this.#ask(frame, kind === 'open' ? KIND.ready : KIND.moved, null, timeoutMs))
    if (answer === undefined) throw this.#end(new ChildFailure('answered with text that is not JSON'))
    return answer
  }

  /** Sends `frame` and resolves with what the row looks like. */
  async draw(frame: Uint8Array, timeoutMs: number): Promise<Drawn> {
    const answer = await this.#ask(frame, KIND.picture, null, timeoutMs)
    const view = new DataView(answer.buffer, answer.byteOffset, answer.byteLength)
    const [width, height] = answer.length < 8 ? [0, 0] : [view.getUint32(0, true), view.getUint32(4, true)]
    const content = answer.subarray(8)
    if (width === 0) return { reason: new TextDecoder().decode(content) }
    if (width * height * 3 !== content.length) throw this.#end(new ChildFailure('rendered a frame of another size than it declared'))
    return { picture: pixelPicture(width, height, content) }
  }

  /** The payload that answers a frame of goals. */
  rewards(frame: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    return this.#ask(frame, KIND.rewards, null, timeoutMs)
  }

  /** Sends `frame` and writes the rows that answer it to `into`; resolves with the length of that payload. */
  async rows(frame: Uint8Array, layout: RowsLayout, into: Uint8Array, timeoutMs: number): Promise<number> {
    return (await this.#ask(frame, KIND.rows, { into, layout }, timeoutMs)).length
  }

  /**
   * Lets it close its environments, and resolves when it is gone with all that it started. One that has `failed` is interrupted at once, and killed
   * unless it begins to close within CLOSE_BEGIN_MS.
   */
  stop(failed: boolean): Promise<void> {
    this.#stopping ??= this.#stop(failed)
    return this.#stopping
  }

  async #stop(failed: boolean): Promise<void> {
    if (this.#over === null) {
      this.#over = new ChildFailure('was asked to exit')
      this.#request?.reject(this.#over)
      this.#request = null
    }
    const deadlines = endProcess(this.#process, failed)
    this.#closing = () => {
      deadlines.alive()
      this.#steps.alive()
    }
    this.#closeRequests()
    await this.#exited
    this.#closing = null
    deadlines.ended()
    this.#steps.alive()
    await this.#warden.sweep()
  }

  #closeRequests(): void {
    this.#process.stdin?.end()
    if (this.#requests !== null) closeSync(this.#requests)
    this.#requests = null
  }

  /** A step that the caller wrote was not answered for `timeoutMs`. */
  late(timeoutMs: number): void {
    this.#end(this.#late(KIND.rows, timeoutMs))
  }

  #ask(frame: Uint8Array, expects: number, rows: Request['rows'], timeoutMs: number): Promise<Uint8Array> {
    if (this.#over !== null) return Promise.reject(this.#over)
    this.#sequence = (this.#sequence + 1) >>> 0
    setSequence(frame, this.#sequence)
    return new Promise((resolve, reject) => {
      const deadline = setTimeout(() => this.#end(this.#late(expects, timeoutMs)), timeoutMs)
      this.#deadline = deadline
      this.#request = {
        expects,
        rows,
        resolve: (payload) => {
          clearTimeout(deadline)
          resolve(payload)
        },
        reject: (error) => {
          clearTimeout(deadline)
          reject(error)
        },
      }
      if (this.#requests === null) this.#process.stdin!.write(frame)
      // A pipe that breaks says nothing that the exit does not say better.
      else write(this.#requests, frame, () => undefined)
    })
  }

  /** A child that never was ready would not be so the next time either. */
  #late(expects: number, timeoutMs: number): Error {
    if (expects === KIND.ready) return slowStart(this.#id, { python: this.#python, startTimeoutMs: timeoutMs })
    return new ChildFailure(
      `gave no answer for ${timeoutMs} ms`,
      `If a step or reset needs longer, give ${assignment('env.stepTimeoutMs', 2 * timeoutMs)}.`,
    )
  }

  #onData(chunk: Uint8Array): void {
    this.#closing?.()
    let at = 0
    while (at < chunk.length && this.#over === null) {
      if (this.#incoming === null) {
        const part = chunk.subarray(at, at + HEADER_BYTES - this.#headerBytes)
        this.#header.set(part, this.#headerBytes)
        this.#headerBytes += part.length
        at += part.length
        if (this.#headerBytes === HEADER_BYTES) this.#begin()
      } else {
        const { payload } = this.#incoming
        const part = chunk.subarray(at, at + payload.length - this.#payloadBytes)
        payload.set(part, this.#payloadBytes)
        this.#payloadBytes += part.length
        at += part.length
        if (this.#payloadBytes === payload.length) this.#finish()
      }
    }
  }

  /** A header is complete: is it one that we wait for, and of a length that can be? */
  #begin(): void {
    const header = decodeHeader(this.#header)
    const request = this.#request
    const expects = request?.expects ?? KIND.rows
    const direct = request === null && header !== null ? this.#steps.target(header.sequence) : null
    // A child that ends by itself closes its instances between two requests, too.
    const expected =
      header !== null &&
      (header.kind === KIND.alive || (request === null ? direct !== null : header.sequence === this.#sequence)) &&
      [expects, KIND.failed, KIND.notice, KIND.alive].includes(header.kind)
    if (!expected) {
      this.#end(new ChildFailure('wrote something that is no answer'))
      return
    }
    const rows = header.kind === KIND.rows ? (request === null ? direct : request.rows) : null
    this.#direct = request === null
    const most = header.kind === KIND.picture ? PICTURE_BYTES_MAX : TEXT_BYTES_MAX
    const fits = rows === null ? header.length >= 1 && header.length <= most : isRowsLength(rows.layout, header.length)
    if (!fits) {
      this.#end(new ChildFailure(`announced an answer of ${header.length} bytes, which it cannot have`))
      return
    }
    this.#incoming = { header, payload: rows === null ? new Uint8Array(header.length) : rows.into.subarray(0, header.length) }
    this.#payloadBytes = 0
  }

  #finish(): void {
    const { header, payload } = this.#incoming!
    this.#incoming = null
    this.#headerBytes = 0
    if (header.kind === KIND.alive) {
      if (this.#request !== null) this.#deadline?.refresh()
      this.#steps.alive()
      return
    }
    if (header.kind === KIND.notice) {
      const notice = readJson(payload) as RowNotice | undefined
      if (notice === undefined) this.#end(new ChildFailure('reported a fault with text that is not JSON'))
      else this.#onNotice(notice)
      return
    }
    if (header.kind === KIND.failed) {
      const refusal = readJson(payload)
      this.#end(refusal === undefined ? new ChildFailure('failed with text that is not JSON') : refused(this.#id, this.#python, refusal))
      return
    }
    if (this.#direct) {
      this.#steps.answered(payload.length)
      return
    }
    const { resolve } = this.#request!
    this.#request = null
    resolve(payload)
  }

  #show(text: string): void {
    const lines = (this.#printed + text).split('\n')
    this.#printed = lines.pop()!.slice(-LAST_WORDS_CHARACTERS)
    for (const line of lines) showPrinted(`${line}\n`)
  }

  async #onExit(code: number | null, signal: NodeJS.Signals | null): Promise<void> {
    // What it wrote last may still be on its way.
    if (signal === null)
      await Promise.race([once(this.#process.stderr, 'close'), new Promise((resolve) => setTimeout(resolve, LAST_WORDS_MS))])
    this.#end(new ChildFailure(ending(code, signal, this.#lastWords)))
  }

  /** Takes no request any more; the first reason counts. */
  #end(error: Error): Error {
    if (this.#over !== null) return this.#over
    this.#over = error
    if (this.#request === null) this.#steps.lost(error)
    else this.#request.reject(error)
    this.#request = null
    return error
  }
}

/** undefined: it is none. */
function readJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes))
  } catch {
    return undefined
  }
}

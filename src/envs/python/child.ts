/**
 * One Python child process, seen from the thread that owns its pipes. The child takes one request at a time. A request's deadline restarts
 * whenever Python begins another call of an environment instance. Another thread may also write steps to the child itself; those are called
 * direct steps (direct-steps.ts).
 *
 * If the process itself fails (it is killed, exits, misses the deadline or sends invalid frames), the request rejects with ChildFailure. If
 * Python reports an error or misses the start deadline, the request rejects with a GrapevineError. After either failure, only `stop` may be
 * called.
 */

import { once } from 'node:events'
import { closeSync, write } from 'node:fs'
import { assignment } from '../../util/advice.ts'
import { parsedJson } from '../../util/json.ts'
import { type Picture, pixelPicture } from '../contract/picture.ts'
import { CLOSE_TIMEOUT_MS } from '../host/life/limits.ts'
import type { Warden } from '../host/life/warden.ts'
import type { Notice } from '../host/protocol.ts'
import { decodeHeader, HEADER_BYTES, type Header, isRowsLength, KIND, newFrame, type RowsLayout, setSequence } from './frames.ts'
import { endProcess } from './life/end.ts'
import type { Started, WorkerProcess } from './life/start.ts'
import { ANSWER_BUFFER_BYTES, LAST_WORDS_CHARACTERS, LAST_WORDS_MS, PICTURE_BYTES_MAX, TEXT_BYTES_MAX } from './limits.ts'
import { readInto } from './read-into.ts'
import type { BridgeOptions } from './tasks/options.ts'
import { ending, refused, slowStart, startFailure } from './tasks/refusals.ts'

/**
 * The Python process has crashed, hung or sent invalid data. `message` is a phrase without a subject, such as "gave no answer for 30000
 * ms".
 */
export class ChildFailure extends Error {
  /** A sentence that says what to do, or the empty string. */
  readonly advice: string
  /** The deadline that the process has missed, if it hangs. */
  readonly silentMs: number | undefined

  constructor(message: string, advice = '', silentMs?: number) {
    super(message)
    this.advice = advice
    this.silentMs = silentMs
  }
}

/** What a child reports outside the answers to requests. */
export interface ChildWatch {
  /** Called if the child fails while this thread has no request in progress. */
  lost(error: Error): void
  /** Called whenever the child begins another call of one of its instances, during any kind of request. */
  alive(): void
  /** Called with each notice (an episode's info or a fault), before the answer that the notice belongs to. */
  notice(notice: Notice): void
  /** Called with each line that the child prints, with its line break. */
  printed(line: string): void
}

interface Request {
  readonly expects: number
  /** Where to write a `rows` answer, and the layout that bounds its length. Null for any other kind of answer. */
  readonly rows: { readonly into: Uint8Array; readonly layout: RowsLayout } | null
  readonly resolve: (payload: Uint8Array) => void
  readonly reject: (error: Error) => void
}

export class PythonChild {
  readonly #id: string
  readonly #python: string
  #watch: ChildWatch
  /** The file descriptor of the named pipe for requests. If null, requests go to the process's stdin stream. */
  #requests: number | null
  readonly #process: WorkerProcess
  readonly #exited: Promise<unknown>
  readonly #warden: Warden
  /** The deadline of the request in progress. */
  #deadline: NodeJS.Timeout | null = null
  /** While the child is stopping, this function is called whenever the child sends output. */
  #closing: (() => void) | null = null
  #stopping: Promise<void> | null = null
  readonly #header = new Uint8Array(HEADER_BYTES)
  #headerBytes = 0
  #incoming: { readonly header: Header; readonly payload: Uint8Array } | null = null
  #payloadBytes = 0
  #request: Request | null = null
  #sequence = 0
  #stderrTail = ''
  /** The unfinished last line of the child's error output. */
  #printed = ''
  /** Once the child has failed or been stopped, the error that further requests reject with. */
  #endError: Error | null = null

  /** `id` is the user's name for the environment, for messages. */
  constructor(id: string, options: BridgeOptions, started: Started, watch: ChildWatch) {
    this.#id = id
    this.#python = options.python
    this.#watch = watch
    this.#process = started.process
    this.#requests = started.requests
    this.#warden = started.warden
    const { stdin, stdout, stderr } = this.#process
    this.#exited = new Promise<void>((resolve) => {
      this.#process.once('exit', () => resolve())
      this.#process.once('error', (error) => {
        this.#end(startFailure(id, options.python, error))
        resolve()
      })
    })
    this.#process.once('exit', (code, signal) => this.#onExit(code, signal))
    const answers = readInto(new Uint8Array(ANSWER_BUFFER_BYTES), stdout, (chunk) => this.#onData(chunk))
    stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#stderrTail = (this.#stderrTail + text).slice(-LAST_WORDS_CHARACTERS)
      this.#show(text)
    })
    // Pipe errors are ignored, because the process's exit reports the same failure with more detail.
    for (const pipe of [stdin, answers, stderr]) pipe?.on('error', () => undefined)
  }

  /** The file descriptor to which the caller may write direct steps, or null if there is none. */
  get requests(): number | null {
    return this.#endError === null ? this.#requests : null
  }

  /** Whether the child is well, and has no request in progress. */
  get isIdle(): boolean {
    return this.#endError === null && this.#request === null
  }

  /** Gives the child another owner. */
  watchedBy(watch: ChildWatch): this {
    this.#watch = watch
    return this
  }

  /** Closes the child's instances, and resolves with whether it can open others. It cannot if they left a process or a thread behind. Never rejects. */
  async release(): Promise<boolean> {
    return this.isIdle && (await this.tell('open', null, CLOSE_TIMEOUT_MS).catch(() => false)) === true
  }

  /** Undefined when the process never started. */
  get pid(): number | undefined {
    return this.#process.pid
  }

  /** Sends a JSON request, and resolves with the parsed JSON answer. */
  async tell(kind: 'open' | 'move', request: unknown, timeoutMs: number): Promise<unknown> {
    const text = new TextEncoder().encode(JSON.stringify(request))
    const frame = newFrame(KIND[kind], text.length)
    frame.set(text, HEADER_BYTES)
    const answer = parsedJson(await this.#ask(frame, kind === 'open' ? KIND.ready : KIND.moved, null, timeoutMs))
    if (answer === undefined) throw this.#end(new ChildFailure('answered with text that is not JSON'))
    return answer
  }

  /** Sends a render frame, and resolves with the image or the reason why there is none. */
  async draw(frame: Uint8Array, timeoutMs: number): Promise<{ readonly picture: Picture } | { readonly reason: string }> {
    const answer = await this.#ask(frame, KIND.picture, null, timeoutMs)
    const view = new DataView(answer.buffer, answer.byteOffset, answer.byteLength)
    const [width, height] = answer.length < 8 ? [0, 0] : [view.getUint32(0, true), view.getUint32(4, true)]
    const content = answer.subarray(8)
    if (width === 0) return { reason: new TextDecoder().decode(content) }
    if (width * height * 3 !== content.length) throw this.#end(new ChildFailure('rendered a frame of another size than it declared'))
    return { picture: pixelPicture(width, height, content) }
  }

  /** Sends a request to compute rewards for hindsight replay (`goalsFrame`), and resolves with the answer's payload. */
  rewards(frame: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    return this.#ask(frame, KIND.rewards, null, timeoutMs)
  }

  /**
   * Sends `frame` and writes the answer (the environments' observations, rewards and flags) to `into`; resolves with the length of that
   * payload.
   */
  async rows(frame: Uint8Array, layout: RowsLayout, into: Uint8Array, timeoutMs: number): Promise<number> {
    return (await this.#ask(frame, KIND.rows, { into, layout }, timeoutMs)).length
  }

  /**
   * Lets the child close its environments, and resolves when the child and all processes that it started are gone. If `failed`, the child
   * is interrupted at once, and killed unless it begins to close within CLOSE_BEGIN_MS.
   */
  stop(failed: boolean): Promise<void> {
    this.#stopping ??= this.#stop(failed)
    return this.#stopping
  }

  async #stop(failed: boolean): Promise<void> {
    if (this.#endError === null) {
      this.#endError = new ChildFailure('was asked to exit')
      this.#request?.reject(this.#endError)
      this.#request = null
    }
    const deadlines = endProcess(this.#process, failed)
    this.#closing = () => {
      deadlines.alive()
      this.#watch.alive()
    }
    this.#closeRequests()
    await this.#exited
    this.#closing = null
    deadlines.ended()
    this.#watch.alive()
    await this.#warden.sweep()
  }

  /** Ends the process at once, without letting it close its environments. */
  kill(): void {
    this.#process.kill('SIGKILL')
  }

  #closeRequests(): void {
    this.#process.stdin?.end()
    if (this.#requests !== null) closeSync(this.#requests)
    this.#requests = null
  }

  /** Fails the child because a direct step got no answer within `timeoutMs`. */
  late(timeoutMs: number): void {
    this.#end(this.#late(KIND.rows, timeoutMs))
  }

  #ask(frame: Uint8Array, expects: number, rows: Request['rows'], timeoutMs: number): Promise<Uint8Array> {
    if (this.#endError !== null) return Promise.reject(this.#endError)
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
      // Write errors are ignored, because the process's exit reports the same failure with more detail.
      else write(this.#requests, frame, () => undefined)
    })
  }

  /** The error for a missed deadline. A slow start is a GrapevineError and is not retried, because a new child would be as slow. */
  #late(expects: number, timeoutMs: number): Error {
    if (expects === KIND.ready) return slowStart(this.#id, { python: this.#python, startTimeoutMs: timeoutMs })
    return new ChildFailure(
      `gave no answer for ${timeoutMs} ms`,
      `If a step or reset needs longer, give ${assignment('env.stepTimeoutMs', 2 * timeoutMs)}.`,
      timeoutMs,
    )
  }

  #onData(chunk: Uint8Array): void {
    this.#closing?.()
    let at = 0
    while (at < chunk.length && this.#endError === null) {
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

  /** Checks a complete header: the frame must be one that is expected, with a possible length. */
  #begin(): void {
    const header = decodeHeader(this.#header)
    const request = this.#request
    // A child also sends `alive` and `failed` frames during direct steps, for which this thread has no request.
    const expected =
      header !== null &&
      (header.kind === KIND.alive ||
        header.kind === KIND.failed ||
        (request !== null && header.sequence === this.#sequence && [request.expects, KIND.notice].includes(header.kind)))
    if (!expected) {
      this.#end(new ChildFailure('wrote something that is no answer'))
      return
    }
    const rows = header.kind === KIND.rows ? request!.rows : null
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
      this.#watch.alive()
      return
    }
    if (header.kind === KIND.notice) {
      const notice = parsedJson(payload) as Notice | undefined
      if (notice === undefined) this.#end(new ChildFailure('reported a fault with text that is not JSON'))
      else this.#watch.notice(notice)
      return
    }
    if (header.kind === KIND.failed) {
      const refusal = parsedJson(payload)
      this.#end(refusal === undefined ? new ChildFailure('failed with text that is not JSON') : refused(this.#id, this.#python, refusal))
      return
    }
    const { resolve } = this.#request!
    this.#request = null
    resolve(payload)
  }

  #show(text: string): void {
    const lines = (this.#printed + text).split('\n')
    this.#printed = lines.pop()!.slice(-LAST_WORDS_CHARACTERS)
    for (const line of lines) this.#watch.printed(`${line}\n`)
  }

  async #onExit(code: number | null, signal: NodeJS.Signals | null): Promise<void> {
    // Wait briefly for the child's last error output, which may still be in the pipe.
    if (signal === null)
      await Promise.race([once(this.#process.stderr, 'close'), new Promise((resolve) => setTimeout(resolve, LAST_WORDS_MS))])
    this.#end(new ChildFailure(ending(code, signal, this.#stderrTail)))
  }

  /** Marks the child as failed, so that it takes no more requests. The first error is kept and returned. */
  #end(error: Error): Error {
    if (this.#endError !== null) return this.#endError
    this.#endError = error
    if (this.#request === null) this.#watch.lost(error)
    else this.#request.reject(error)
    this.#request = null
    return error
  }
}

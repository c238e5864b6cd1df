/** What a comparison says to its user, and whether that user has asked it to end. */
import { terminalSafe } from '../../observe/format.ts'
import type { Io } from '../../session/io.ts'

/** `text` is for a terminal, and `json` for `--json`. A `library` gets the events of `--json`, and the text as further events. */
export type Form = 'text' | 'json' | 'library'

export class Voice {
  readonly io: Io
  readonly #form: Form
  readonly #leaving = new AbortController()
  #release: (() => void) | undefined

  constructor(io: Io, form: Form) {
    this.io = io
    this.#form = form
  }

  /** Aborts at Ctrl-C. Until this is first read, no run has begun, so Ctrl-C just ends the process. */
  get leaving(): AbortSignal {
    this.#release ??= this.io.onLeave(() => this.#leaving.abort())
    return this.#leaving.signal
  }

  readonly say = (text: string): void => {
    if (this.#form === 'text') this.io.out.write(`${text}\n`)
    if (this.#form === 'library') this.event({ event: 'line', text })
  }

  warn(text: string): void {
    if (this.#form === 'library') this.event({ event: 'warning', message: text })
    else for (const line of text.split('\n')) this.io.err.write(`grapevine: ${terminalSafe(line)}\n`)
  }

  event(event: { readonly event: string } & Readonly<Record<string, unknown>>): void {
    if (this.#form !== 'text') this.io.out.write(`${JSON.stringify(event)}\n`)
  }

  [Symbol.dispose](): void {
    this.#release?.()
  }
}

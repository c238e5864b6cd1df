/** Follows what a callback changes in the environment with `set_attr` and `env_method`, so that earlier episodes no longer count. */
import { unwatchFile, watchFile } from 'node:fs'
import { readFile } from 'node:fs/promises'

/** The polling interval of the file, in milliseconds. Callbacks run up to four times a second. */
const LOOK_EVERY_MS = 100

/** By name, the number of calls so far and the last value (the bridge's attributes.py). A method's name ends with `()`. */
type Stored = Readonly<Record<string, readonly [calls: number, value: unknown]>>

export class CurriculumWatch {
  /** The number of calls that the figures of training take into account. */
  calls = 0
  #content: string | null = null
  #turn = Promise.resolve()
  readonly #path: string
  readonly #changed: () => Promise<unknown>

  /** `changed` is called after a value has changed or a method was called, but not for what the file held at the start. */
  constructor(path: string, changed: () => Promise<unknown>) {
    this.#path = path
    this.#changed = changed
    watchFile(path, { interval: LOOK_EVERY_MS, persistent: false }, this.#look)
    this.#look()
  }

  close(): void {
    unwatchFile(this.#path, this.#look)
  }

  /** A damaged file is reported by the workers that read it, and a failed learner by the daemon. */
  readonly #look = (): void => {
    this.#turn = this.#turn.then(() => this.#read()).catch(() => undefined)
  }

  async #read(): Promise<void> {
    const entries = Object.entries(JSON.parse(await readFile(this.#path, 'utf8').catch(() => '{}')) as Stored)
    const content = JSON.stringify(
      entries.map(([name, [calls, value]]) => JSON.stringify([name, name.endsWith('()') ? calls : value])).sort(),
    )
    if (content !== (this.#content ?? content)) await this.#changed()
    this.#content = content
    this.calls = entries.reduce((sum, [, [calls]]) => sum + calls, 0)
  }
}

/** Collects the problems with settings, each as its own sentence, so that all of them can be reported at once. */
import { GrapevineError } from '../util/errors.ts'
import { nearest } from '../util/nearest.ts'

export interface Fault {
  readonly code: string
  readonly message: string
  /** The settings whose values are unknown because of this fault. Checks that depend on these settings are skipped. */
  readonly fields?: readonly string[]
}

/** The faults, in the order in which they were found. */
export class Faults {
  readonly #list: Fault[] = []
  readonly #names = new Set<string>()
  readonly #told: ReadonlySet<string>

  /** `unknown` names further fields whose values are unknown. */
  constructor(found: readonly Fault[], unknown: readonly string[] = []) {
    for (const name of unknown) this.#names.add(name)
    for (const { code, message, fields = [] } of found) {
      this.add(code, message)
      for (const name of fields) this.#names.add(name)
    }
    this.#told = new Set(this.#names)
  }

  /** Whether one of the faults passed to the constructor already covers this field. */
  wasTold(name: string): boolean {
    return this.#told.has(name)
  }

  /** Adds a fault. `name` marks that field as invalid, so that checks which depend on it can be skipped. */
  add(code: string, message: string, name?: string): void {
    this.#list.push({ code, message: /[.?]$/.test(message) ? message : `${message}.` })
    if (name !== undefined) this.#names.add(name)
  }

  get count(): number {
    return this.#list.length
  }

  has(name: string): boolean {
    return this.#names.has(name)
  }

  /** Runs `work`. If it throws a GrapevineError, adds that as a fault and returns undefined. */
  try<T>(work: () => T): T | undefined {
    try {
      return work()
    } catch (error) {
      if (!(error instanceof GrapevineError)) throw error
      this.add(error.code, error.message)
      return undefined
    }
  }

  throwAny(): void {
    const [first] = this.#list
    if (first === undefined) return
    const code = this.#list.every((other) => other.code === first.code) ? first.code : 'usage'
    throw new GrapevineError(code, 'local', this.#list.map((fault) => fault.message).join('\n'), { faults: this.#list })
  }
}

/** The end of a sentence that refuses `word`: the nearest choice, or the list of all choices. */
export function hint(word: string, choices: readonly string[]): string {
  const [close] = nearest(word, choices, 1)
  return close === undefined ? `there are ${choices.join(', ')}` : `did you mean ${close}?`
}

/**
 * Returns a `catch` handler that adds a GrapevineError to `faults`, to be reported with the other faults. The handler marks `fields` as
 * unknown, except those in `given`, which are still validated.
 */
export function told(faults: Fault[], fields: readonly string[], given: Readonly<Record<string, unknown>> = {}) {
  return (error: unknown): null => {
    if (!(error instanceof GrapevineError)) throw error
    faults.push({ code: error.code, message: error.message, fields: fields.filter((name) => !(name in given)) })
    return null
  }
}

/**
 * Implements `setAttr` and `envMethod` by writing their values to a file in the data folder. The training environments watch that file, and
 * it is also copied to the machines of `hosts`. Throws `usage`.
 */
import { basename, dirname } from 'node:path'
import { notedAttributes } from '../../envs/host/notes.ts'
import { type Attributes, encoded, METHOD, readAttributes } from '../../envs/loading/attributes.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { messageOf, usageError } from '../../util/errors.ts'
import { nearest } from '../../util/nearest.ts'

/** The largest size of all values as JSON, in characters. Every worker and host reads all values again after each change. */
const MOST_CHARACTERS = 1_048_576

/**
 * A method's calls are kept, and repeated in new instances, while there are at most `calls` of at most `characters` each. That covers the
 * levels of a curriculum, and not a chore that every callback does.
 */
const KEPT = { calls: 100, characters: 1_000 }

export class Curriculum {
  /** The total number of `setAttr` and `envMethod` calls at the time of the last call that changed the environment. */
  changedAt = 0
  readonly #path: string
  readonly #notes: string
  #values: Attributes = {}
  #isOpen = false

  /** `path` is the file of the values. `notes` is the folder into which the environment writes the names of its properties and methods. */
  constructor(path: string, notes: string) {
    this.#path = path
    this.#notes = notes
    try {
      this.#values = readAttributes(path)
    } catch {
      // Ignore a damaged file here, because the environment instances report it.
    }
  }

  get names(): readonly string[] {
    return Object.keys(this.#values)
  }

  /**
   * Runs the user's callback. The values that the callback sets are written after it returns, so that an instance gets them all together.
   */
  async around<T>(callback: () => T): Promise<Awaited<T>> {
    const before = this.#values
    this.#isOpen = true
    try {
      const result = await callback()
      this.#isOpen = false
      if (this.#values !== before)
        await folderStorage(dirname(this.#path)).write(basename(this.#path), new TextEncoder().encode(JSON.stringify(this.#values)))
      return result
    } finally {
      this.#isOpen = false
    }
  }

  call(name: string, args: readonly unknown[]): void {
    this.set(name + METHOD, [args, {}])
  }

  set(name: string, value: unknown): void {
    if (!this.#isOpen) throw usageError('No callback is running; call setAttr and envMethod inside the callback of train().')
    this.#requireKnown(name)
    const { [name]: [calls, before, earlier = []] = [0], ...others } = this.#values
    const plain = plainOf(name, value)
    const isKept =
      name.endsWith(METHOD) && calls === earlier.length + 1 && calls < KEPT.calls && JSON.stringify(before).length <= KEPT.characters
    // Move the name to the end, because instances apply the values in the order in which they were last set.
    const values: Attributes = { ...others, [name]: isKept ? [calls + 1, plain, [...earlier, before]] : [calls + 1, plain] }
    if (JSON.stringify(values).length > MOST_CHARACTERS)
      throw usageError(`With "${name}", the values of setAttr are larger than 1 MiB; set an index into the environment's own data.`)
    if (name.endsWith(METHOD) || JSON.stringify(before) !== JSON.stringify(plain))
      this.changedAt = Object.values(values).reduce((sum, [count]) => sum + count, 0)
    this.#values = values
  }

  #requireKnown(name: string): void {
    const names = notedAttributes(this.#notes)
    if (names === undefined) throw usageError('setAttr and envMethod need a custom environment that is created by make or its class.')
    if (names === null || names.includes(name)) return
    const isMethod = name.endsWith(METHOD)
    const [close] = nearest(
      name,
      names.filter((one) => one.endsWith(METHOD) === isMethod),
      1,
    )
    const advice = close === undefined ? 'create it in the constructor.' : `did you mean ${close}?`
    throw usageError(`The environment has no ${isMethod ? `method ${name}` : `property "${name}" that can be set`}; ${advice}`)
  }
}

function plainOf(name: string, value: unknown): unknown {
  try {
    return encoded(value)
  } catch (error) {
    const kinds = 'finite numbers, text, true, false, null, and arrays and plain objects of them'
    throw usageError(
      `setAttr takes ${kinds}, and the value of "${name}" has ${messageOf(error)}; let the environment build that from plain values.`,
    )
  }
}

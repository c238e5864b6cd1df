/**
 * Finds the arrays of a demonstration file under the names that Minari, Gymnasium, D4RL, Stable-Baselines, imitation, RLlib and RLDS use.
 */
import type { NamedArrays, NumericArray } from '../../ports/demonstrations.ts'

/** The names for each kind of content, with ours first. If a file has several names of one kind, the earliest in the list is read. */
const CONTENTS = [
  ['observations', 'observation', 'obs', 'states', 'state'],
  ['next_observations', 'next_observation', 'next_obs', 'obs_next', 'new_obs', 'next_states', 'next_state'],
  ['actions', 'action', 'acts', 'act'],
  ['rewards', 'reward', 'rews', 'rew'],
  ['action_masks', 'action_mask'],
] as const

/**
 * Arrays that say where and how episodes end. A file's names are matched in lower case and without punctuation, and every match is used.
 */
const MARKS = {
  terminated: /^(is)?terminat(ed|ion)s?$/,
  /** Some libraries also set this flag at time limits. */
  terminal: /^(is)?terminals?$/,
  truncated: /^(is|timelimit)?(truncat(ed|ion)|timeout)s?$/,
  done: /^((is)?dones?|islast)$/,
  /** Either one flag per step, or row indices. */
  starts: /^(episodestarts?|isfirst)$/,
  ends: /^(episodeends?|indices)$/,
  lengths: /^(episode|ep|traj)?(lengths?|lens)$/,
  ids: /^(episode|eps)(ids?|index)$/,
}

export type Mark = keyof typeof MARKS

/** Names that suggest an end-of-episode flag. */
const LIKE_A_MARK = /term|trunc|done|time.?(out|limit)|episode.?(start|end|over|begin|bound)|finish|reset/i

/** The most array names that a message lists. */
const NAMES_SHOWN = 12

/** The arrays of a file, under our names. Each is decoded once, on first use. */
export class FileArrays {
  readonly #readers = new Map<string, { readonly given: string; readonly read: () => NumericArray }>()
  readonly #decoded = new Map<string, NumericArray>()

  constructor(arrays: NamedArrays) {
    const stems = new Set([...arrays.keys()].map(stemOf))
    const ours = new Map<string | undefined, string>(CONTENTS.map((names) => [names.find((name) => stems.has(name)), names[0]]))
    for (const [given, read] of arrays) {
      const stem = stemOf(given)
      this.#readers.set((ours.get(stem) ?? stem) + given.slice(stem.length), { given, read })
    }
  }

  /** All array names: ours for recognised arrays, otherwise the file's. */
  get names(): string[] {
    return [...this.#readers.keys()]
  }

  has(name: string): boolean {
    return this.#readers.has(name)
  }

  /** The names of the array `stem` and of its parts, "stem/KEY". */
  partsOf(stem: string): string[] {
    return this.names.filter((name) => stemOf(name) === stem)
  }

  marks(kind: Mark): string[] {
    return this.names.filter((name) => MARKS[kind].test(name.toLowerCase().replace(/[^a-z/]/g, '')))
  }

  /** The array's original name in the file, in quotes. */
  quoted(name: string): string {
    return `"${this.#readers.get(name)?.given ?? name}"`
  }

  get(name: string): NumericArray {
    const reader = this.#readers.get(name)
    if (reader === undefined) throw this.missing(`"${name}"`)
    if (!this.#decoded.has(name)) this.#decoded.set(name, reader.read())
    return this.#decoded.get(name)!
  }

  /** Like `get`, but returns null if the array is missing or not numeric. */
  tryGet(name: string): NumericArray | null {
    try {
      return this.get(name)
    } catch {
      return null
    }
  }

  /** Replaces or adds an array. */
  set(name: string, read: () => NumericArray): void {
    this.#readers.set(name, { given: this.#readers.get(name)?.given ?? name, read })
    this.#decoded.delete(name)
  }

  missing(what: string): Error {
    const there = [...this.#readers.values()].slice(0, NAMES_SHOWN).map(({ given }) => given)
    return new Error(`there is no array ${what}, only ${there.join(', ')}; grapevine.record(...).save(FILE) writes all that are needed`)
  }

  /** The arrays that are not read, although their names or their values (0 or 1 for each of `steps` steps) suggest a flag. */
  unreadFlags(steps: number): string[] {
    const read = new Set([
      ...CONTENTS.flatMap(([ours]) => this.partsOf(ours)),
      ...(Object.keys(MARKS) as Mark[]).flatMap((kind) => this.marks(kind)),
    ])
    const holdsFlags = (array: NumericArray | null) =>
      array?.data.length === steps && Array.prototype.every.call(array.data, (value) => value === 0 || value === 1)
    return this.names.filter(
      (name) => !read.has(name) && (LIKE_A_MARK.test(name) || (!name.includes('/') && holdsFlags(this.tryGet(name)))),
    )
  }
}

function stemOf(name: string): string {
  return name.split('/', 1)[0]!
}

/** Whether row `i` of `one` equals row `k` of `other`, with `size` values in a row. */
export function isSameRow(one: ArrayLike<number>, i: number, other: ArrayLike<number>, k: number, size: number): boolean {
  for (let at = 0; at < size; at++) if (one[i * size + at] !== other[k * size + at]) return false
  return true
}

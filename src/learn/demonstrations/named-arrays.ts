/** The arrays of a file under the names that libraries give them: Minari, Gymnasium, D4RL, Stable-Baselines, imitation, RLlib and RLDS. Pure. */
import type { NamedArrays, NumericArray } from '../../ports/demonstrations.ts'

/** Our name first. Where a file has several of one kind, the earliest is read. */
const CONTENTS = [
  ['observations', 'observation', 'obs', 'states', 'state'],
  ['next_observations', 'next_observation', 'next_obs', 'obs_next', 'new_obs', 'next_states', 'next_state'],
  ['actions', 'action', 'acts', 'act'],
  ['rewards', 'reward', 'rews', 'rew'],
  ['action_masks', 'action_mask'],
] as const

/** Arrays that say where and how episodes end. A file's names are matched in lower case and without punctuation, and every match is used. */
const MARKS = {
  terminated: /^(is)?terminat(ed|ion)s?$/,
  /** Some libraries set it at time limits too. */
  terminal: /^(is)?terminals?$/,
  truncated: /^(is|timelimit)?(truncat(ed|ion)|timeout)s?$/,
  done: /^((is)?dones?|islast)$/,
  /** Flags, or the numbers of rows. */
  starts: /^(episodestarts?|isfirst)$/,
  ends: /^(episodeends?|indices)$/,
  lengths: /^(episode|ep|traj)?(lengths?|lens)$/,
  ids: /^(episode|eps)(ids?|index)$/,
}

export type Mark = keyof typeof MARKS

/** Names that may mean the end of an episode. */
const LIKE_A_MARK = /term|trunc|done|time.?(out|limit)|episode.?(start|end|over|begin|bound)|finish|reset/i

/** Of a file's arrays, in a message. */
const NAMES_SHOWN = 12

/** Decodes each array once. */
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

  /** Ours where an array has one, and otherwise the file's. */
  get names(): string[] {
    return [...this.#readers.keys()]
  }

  has(name: string): boolean {
    return this.#readers.has(name)
  }

  /** The array `stem`, or those of its parts. */
  partsOf(stem: string): string[] {
    return this.names.filter((name) => stemOf(name) === stem)
  }

  marks(kind: Mark): string[] {
    return this.names.filter((name) => MARKS[kind].test(name.toLowerCase().replace(/[^a-z/]/g, '')))
  }

  /** As the file has it, in quotes. */
  quoted(name: string): string {
    return `"${this.#readers.get(name)?.given ?? name}"`
  }

  get(name: string): NumericArray {
    const reader = this.#readers.get(name)
    if (reader === undefined) throw this.missing(`"${name}"`)
    if (!this.#decoded.has(name)) this.#decoded.set(name, reader.read())
    return this.#decoded.get(name)!
  }

  /** Null where it holds no numbers. */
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

  /** Those that are not read, although their name or their values (0 or 1 for each of `steps`) suggest a flag. */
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

/** The results file of a comparison, which ordinary and simulated runs may share. */
import { BROKEN_EPISODES } from '../../learn/evaluate/broken.ts'
import { plural } from '../../observe/format.ts'
import { acceptedIn } from '../../util/findings/apply.ts'
import { Kept } from './kept.ts'

/** Results without this format were played on other episodes, and nothing is known of their task but its files. */
const FORMAT = 2

interface Marks {
  readonly format?: number
  /** The codes of `--accept` that the result has needed. */
  readonly accepted?: readonly string[]
}

export class Results<Result extends object> {
  readonly #file: string
  readonly #kept: Kept<Result & Marks>

  /** Throws `usage` if the file cannot be written, or holds something else. */
  constructor(file: string) {
    this.#file = file
    this.#kept = new Kept(file, (value) => 'cell' in value && 'curve' in value)
  }

  /** The stored results that may be paired with new ones under this value of `--accept`, oldest first. */
  usable(accept: unknown): Result[] {
    const codes = acceptedIn(accept)
    return this.#kept.all.filter(({ format, accepted = [] }) => format === FORMAT && accepted.every((code) => codes.includes(code)))
  }

  add(result: Result & Marks, { hasDiffered, hasBroken }: { readonly hasDiffered: boolean; readonly hasBroken: boolean }): Result {
    const needed = new Set([result.accepted ?? [], hasDiffered ? 'environment_differs' : [], hasBroken ? BROKEN_EPISODES : []].flat())
    const marked = { ...result, format: FORMAT, ...(needed.size > 0 && { accepted: [...needed] }) }
    this.#kept.add(marked)
    return marked
  }

  /** The first line of a comparison of so many `runs`, of which some are `stored`. */
  summary(runs: number, stored: number): string {
    const hasOthers = stored < runs && this.#kept.all.some(({ format }) => format !== FORMAT)
    const others = hasOthers ? '; its results from another version of Grapevine were played on other episodes, and are not used' : ''
    return `${plural(runs, 'run')}, ${stored} of them in ${this.#file} already${others}`
  }
}

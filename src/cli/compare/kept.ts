/**
 * Stores the results of long work in a file, one JSON line each, so that repeating the command computes only the missing ones. The file is
 * append-only. A line that a crash cut short stays in the file and is ignored.
 */
import { appendFileSync, readFileSync, statSync } from 'node:fs'
import { tooLarge } from '../../platform/node/bounded-file.ts'
import { messageOf, usageError } from '../../util/errors.ts'
import { MAX_RESULTS_BYTES } from '../limits.ts'

export class Kept<Result extends object> {
  readonly all: Result[] = []
  readonly #file: string | undefined
  /** A line break to write before the next result, if the file's last line was cut short. */
  #before = ''

  /**
   * If `file` is undefined, results are kept only in memory. Throws `usage` if the file cannot be written, or if `isResult` rejects one of
   * its entries.
   */
  constructor(file: string | undefined, isResult: (value: object) => boolean = () => true) {
    this.#file = file
    if (file === undefined) return
    try {
      const size = statSync(file, { throwIfNoEntry: false })?.size ?? 0
      if (size > MAX_RESULTS_BYTES) throw new Error(tooLarge(size, MAX_RESULTS_BYTES))
      const text = size === 0 ? '' : readFileSync(file, 'utf8')
      this.all = resultsIn<Result>(text)
      if (!this.all.every(isResult)) throw new Error('it holds something else')
      if (text !== '' && !text.endsWith('\n')) this.#before = '\n'
      // Check now that the file is writable, not after hours of work.
      appendFileSync(file, '')
    } catch (error) {
      throw usageError(`Results cannot be kept in ${file}: ${messageOf(error)}; name another file.`)
    }
  }

  add(result: Result): void {
    this.all.push(result)
    if (this.#file !== undefined) appendFileSync(this.#file, `${this.#before}${JSON.stringify(result)}\n`)
    this.#before = ''
  }
}

function resultsIn<Result>(text: string): Result[] {
  return text.split('\n').flatMap((line) => {
    if (line === '') return []
    try {
      // A line holds either one result or a list of results.
      return JSON.parse(line) as Result | Result[]
    } catch {
      if (line.startsWith('{"')) return []
      throw new Error('it holds something else')
    }
  })
}

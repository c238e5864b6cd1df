/**
 * Results of long work in a file, a line of JSON each, so that the same command later makes only those that are missing. The file only grows; a line
 * that was cut short by a crash stays in it and counts for nothing.
 */
import { appendFileSync, readFileSync, statSync } from 'node:fs'
import { tooLarge } from '../../platform/node/bounded-file.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { MAX_RESULTS_BYTES } from '../limits.ts'

export class Kept<Result extends object> {
  readonly all: Result[] = []
  readonly #file: string | undefined
  /** What ends a line that was cut short. */
  #before = ''

  /** `file`: undefined keeps them in memory. Throws `usage` where `isResult` says that the file holds something else, or it cannot be written. */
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
      // Whether it can be written is known before hours of work.
      appendFileSync(file, '')
    } catch (error) {
      throw new GrapevineError('usage', 'local', `Results cannot be kept in ${file}: ${messageOf(error)}; name another file.`)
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
      // A list of them on one line is read as well.
      return JSON.parse(line) as Result | Result[]
    } catch {
      if (line.startsWith('{"')) return []
      throw new Error('it holds something else')
    }
  })
}

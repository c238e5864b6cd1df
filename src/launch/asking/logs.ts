/** Reads the log of one launched peer in whole lines, from which control sequences are removed. */
import { terminalSafeLines } from '../../observe/format.ts'
import { CHUNK_BYTES } from '../limits.ts'
import type { Link } from '../ssh.ts'
import { inTime } from './in-time.ts'
import { CHUNK_MS } from './limits.ts'

export class PeerLog {
  readonly #folder: string
  readonly #show: (line: string) => void
  readonly #decoder = new TextDecoder()
  #offset: number
  #rest = ''

  /** `from` is the offset of the first byte to read. A negative value counts from the end. */
  constructor(folder: string, from: number, show: (line: string) => void) {
    this.#folder = folder
    this.#offset = from
    this.#show = show
  }

  /** Shows the lines that were added since the last call. With `isLast`, also shows an unfinished last line. */
  async read(link: Pick<Link, 'call'>, isLast: boolean): Promise<void> {
    for (let end = Number.POSITIVE_INFINITY; this.#offset < end;) {
      const { start, size, base64 } = await inTime(link.call('log', this.#folder, this.#offset), CHUNK_MS)
      const bytes = Buffer.from(base64, 'base64')
      const lines = (this.#rest + this.#decoder.decode(bytes, { stream: true })).split('\n')
      this.#rest = lines.at(-1)!.length > CHUNK_BYTES ? '' : lines.pop()!
      if (this.#offset < 0 && start > 0) lines[0] = '(earlier lines are left out; name the peer to see all)'
      for (const line of lines) this.#show(terminalSafeLines(line))
      this.#offset = start + bytes.length
      end = Math.min(end, size)
    }
    if (!isLast || this.#rest === '') return
    this.#show(terminalSafeLines(this.#rest))
    this.#rest = ''
  }
}

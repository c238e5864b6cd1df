/** What modules of the user's own print in this process. */
import { Console } from 'node:console'
import { Writable } from 'node:stream'
import { isMainThread } from 'node:worker_threads'
import { showPrinted } from '../../../util/prints.ts'

let apart = false

/** From now on for this thread. */
export function keepPrintsApart(): void {
  if (apart) return
  apart = true
  const stream = new Writable({
    decodeStrings: false,
    write(chunk, _, done) {
      showPrinted(String(chunk))
      done()
    },
  })
  Object.assign(console, new Console({ stdout: stream, stderr: stream }))
  // The output of this program is its own; a thread of the module's has no other use for it.
  if (isMainThread) return
  process.stdout.write = (chunk: unknown) => {
    showPrinted(String(chunk))
    return true
  }
}

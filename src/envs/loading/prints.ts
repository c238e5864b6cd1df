/** Keeps what custom modules print separate from Grapevine's own output. */
import { Console } from 'node:console'
import { Writable } from 'node:stream'
import { isMainThread } from 'node:worker_threads'
import { showPrinted } from '../../util/prints.ts'

let isDecided = false

/** Makes `keepPrintsApart` do nothing in this thread, whose console belongs to the user's program. */
export function leavePrintsAlone(): void {
  isDecided = true
}

/** Redirects this thread's console to `showPrinted`, permanently. */
export function keepPrintsApart(): void {
  if (isDecided) return
  isDecided = true
  const stream = new Writable({
    decodeStrings: false,
    write(chunk, _, done) {
      showPrinted(String(chunk))
      done()
    },
  })
  Object.assign(console, new Console({ stdout: stream, stderr: stream }))
  // The main thread's stdout carries Grapevine's own output. In other threads only the module writes to stdout, so it is redirected too.
  if (isMainThread) return
  process.stdout.write = (chunk: unknown) => {
    showPrinted(String(chunk))
    return true
  }
}

/** Watches the file in a data folder that holds the values that a callback has set on the environments with `set_attr`. */
import { unwatchFile, watchFile } from 'node:fs'
import { readFile } from 'node:fs/promises'

/** The polling interval of the file, in milliseconds. Callbacks run up to four times a second. */
const LOOK_EVERY_MS = 100

/**
 * Calls `send` with the file's text, or with null if there is no file. The first call is made before the promise resolves, and another
 * after each change until `signal` aborts. A slow `send` gets only the newest text, not a queue of old texts. `onFailure` is called for the
 * first failure only.
 */
export function followAttributes(
  path: string,
  send: (text: string | null) => Promise<unknown>,
  onFailure: (error: unknown) => void,
  signal: AbortSignal,
): Promise<void> {
  let sent: string | null = ''
  let hasFailed = false
  let sending = Promise.resolve()
  const sendNewest = async () => {
    const text = await readFile(path, 'utf8').catch((error) => (error.code === 'ENOENT' ? null : Promise.reject(error)))
    if (text !== sent && !signal.aborted) await send(text)
    sent = text
  }
  const changed = () => {
    sending = sending.then(sendNewest).catch((error: unknown) => {
      if (!hasFailed && !signal.aborted) onFailure(error)
      hasFailed = true
    })
  }
  watchFile(path, { interval: LOOK_EVERY_MS, persistent: false }, changed)
  signal.addEventListener('abort', () => unwatchFile(path, changed), { once: true })
  changed()
  return sending
}

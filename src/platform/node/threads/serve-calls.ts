/**
 * The worker's side of a `CalledThread`, which answers each message by calling one of the worker's functions. Arguments and results must be
 * structured-cloneable.
 */
import { parentPort } from 'node:worker_threads'
import { type PlainError, plainError } from '../../../util/threads/thread-errors.ts'

/** The functions that a thread offers, by name. */
export type Calls = Readonly<Record<string, (...args: never[]) => unknown>>

export type ResultOf<Api extends Calls, Name extends keyof Api> = Awaited<ReturnType<Api[Name]>>

/** A call, or null to make the thread close its environments and exit. */
export type CallMessage = { readonly id: number; readonly name: string; readonly args: readonly unknown[] } | null

export type ReplyMessage = { readonly id: number } & ({ readonly result: unknown } | { readonly error: PlainError })

interface Serving<Api extends Calls> {
  /** The buffers of a result that move to the caller instead of being copied. */
  readonly transfer?: { readonly [Name in keyof Api]?: (result: ResultOf<Api, Name>) => ArrayBufferLike[] }
}

/**
 * Serves the functions of `api`. Calls begin once `api` is ready, in the order in which they were made. If `api` rejects, every call fails
 * with that error.
 */
export function serveCalls<Api extends Calls>(api: Api | Promise<Api>, { transfer }: Serving<Api> = {}): void {
  const port = parentPort!
  // Avoids an unhandled rejection. The caller gets the error with its first call.
  Promise.resolve(api).catch(() => undefined)
  port.on('message', async (message: CallMessage) => {
    if (message === null) process.exit()
    const { id, name, args } = message
    try {
      const result = await (await api)[name]!(...(args as never[]))
      port.postMessage({ id, result } satisfies ReplyMessage, (transfer?.[name]?.(result as never) ?? []) as ArrayBuffer[])
    } catch (error) {
      port.postMessage({ id, error: plainError(error) } satisfies ReplyMessage)
    }
  })
}

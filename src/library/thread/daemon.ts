/**
 * A proxy in the program's thread for a daemon that runs in the library's worker thread. `status` returns a copy, which is updated with
 * each event and every 100 ms.
 */
import type { PeerDaemon } from '../../daemon/contract.ts'
import { DaemonProxy, type ShownDaemon } from '../../daemon/proxy.ts'
import type { PeerEvent } from '../../observe/events.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { Flags } from '../daemon.ts'
import type { Notice } from './protocol.ts'
import { LibraryThread, withNames } from './thread.ts'

export class ThreadDaemon extends DaemonProxy<ShownDaemon> implements PeerDaemon {
  readonly #flagsIn: (thread: LibraryThread) => Flags
  #thread: LibraryThread | undefined
  #starting: Promise<void> | undefined
  /** The reason that was passed to `stop`, or undefined before that call. */
  #reason: string | undefined

  /** `flagsIn` returns the daemon's flags, with each environment named as the given thread can load it. */
  constructor(flagsIn: (thread: LibraryThread) => Flags) {
    super()
    this.#flagsIn = flagsIn
  }

  start(signal?: AbortSignal): Promise<void> {
    if (this.#reason !== undefined) {
      const message = 'This peer was stopped, and a peer starts only once: make another one with createPeer.'
      return Promise.reject(new GrapevineError('stopped', 'local', message))
    }
    this.#starting ??= this.#start(signal)
    return this.#starting
  }

  async stop(reason = 'stopped'): Promise<void> {
    this.#reason ??= reason
    if (this.#thread === undefined) this.#end({ reason })
    // The call fails if the peer has already finished by itself, because its thread is then gone.
    else await this.#thread.call('stop', reason).catch(() => undefined)
    await this.finished.catch(() => undefined)
  }

  async #start(signal: AbortSignal | undefined): Promise<void> {
    const thread = new LibraryThread('shell', (notice) => this.#take(notice))
    this.#thread = thread
    const leave = (): void => void thread.call('stop', 'stopped').catch(() => undefined)
    signal?.addEventListener('abort', leave)
    const started = (async () => {
      signal?.throwIfAborted()
      await thread.call('start', this.#flagsIn(thread))
    })()
    const finished = started.then(() => thread.call('finished')).finally(() => thread.end())
    const wasAsked = (): boolean => this.#reason !== undefined || signal?.aborted === true
    finished.then(
      (outcome) => this.#end(outcome),
      (error: unknown) => this.#end(!this.daemon?.status() && wasAsked() ? { reason: this.#reason ?? 'stopped' } : { error }),
    )
    try {
      await started
    } catch (error) {
      await this.finished.catch(() => undefined)
      throw signal?.aborted ? signal.reason : error
    } finally {
      signal?.removeEventListener('abort', leave)
    }
  }

  /** Settles `finished`. The `stopped` event here reaches listeners only if the daemon has not sent its own, as when it never started. */
  #end(outcome: { readonly reason: string } | { readonly error: unknown }): void {
    this.listeners.tellLast({ event: 'stopped', reason: 'reason' in outcome ? outcome.reason : 'failed', steps: 0 })
    if ('reason' in outcome) this.finish.resolve(outcome)
    else this.finish.reject(outcome.error)
  }

  #take(notice: Notice): void {
    if ('state' in notice) this.daemon = { ...notice.state, status: () => notice.state.status }
    if (!('event' in notice)) return
    const event = notice.event as PeerEvent
    if (event.event === 'stopped') this.listeners.tellLast(event)
    else this.listeners.tell('message' in event ? { ...event, message: withNames(event.message) } : event)
  }
}

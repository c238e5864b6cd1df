/** Stands for a daemon in the library's thread. Its status is the one that came with the last event, or up to 100 ms ago. */
import type { PeerDaemon } from '../../daemon/contract.ts'
import { Listeners } from '../../daemon/listeners.ts'
import type { PeerEvent, PeerStatus } from '../../observe/events.ts'
import { systemLog } from '../../platform/node/log.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { Flags } from '../daemon.ts'
import type { DaemonState, Notice } from './protocol.ts'
import { LibraryThread, withNames } from './thread.ts'

export class ThreadDaemon implements PeerDaemon {
  readonly #listeners = new Listeners(systemLog({ level: 'warn', json: true }))
  readonly #finish = Promise.withResolvers<{ readonly reason: string }>()
  readonly finished = this.#finish.promise
  readonly #flagsIn: (thread: LibraryThread) => Flags
  #thread: LibraryThread | undefined
  #starting: Promise<void> | undefined
  #state: DaemonState = { dataDir: null, dashboard: null, invitation: null, status: null }
  /** The reason of `stop`, once that has been called. */
  #reason: string | undefined

  /** `flagsIn` gives the flags, with the environments as the thread finds them. */
  constructor(flagsIn: (thread: LibraryThread) => Flags) {
    this.#flagsIn = flagsIn
    this.finished.catch(() => undefined)
  }

  get dataDir(): PeerDaemon['dataDir'] {
    return this.#state.dataDir
  }

  get dashboard(): PeerDaemon['dashboard'] {
    return this.#state.dashboard
  }

  get invitation(): string | null {
    return this.#state.invitation ?? null
  }

  get events(): AsyncIterable<PeerEvent> {
    return this.#listeners.stream()
  }

  on(listener: (event: PeerEvent) => void): () => void {
    return this.#listeners.add(listener)
  }

  status(): PeerStatus {
    if (this.#state.status !== null) return this.#state.status
    throw new GrapevineError('not_running', 'local', 'This peer is not running: await start() first.')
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
    // The thread is gone if the peer has finished by itself.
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
      (error: unknown) => this.#end(this.#state.status === null && wasAsked() ? { reason: this.#reason ?? 'stopped' } : { error }),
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

  /** The daemon has sent `stopped` already, unless it never started. */
  #end(outcome: { readonly reason: string } | { readonly error: unknown }): void {
    this.#listeners.tellLast({ event: 'stopped', reason: 'reason' in outcome ? outcome.reason : 'failed', steps: 0 })
    if ('reason' in outcome) this.#finish.resolve(outcome)
    else this.#finish.reject(outcome.error)
  }

  #take(notice: Notice): void {
    if ('state' in notice) this.#state = notice.state
    if (!('event' in notice)) return
    const event = notice.event as PeerEvent
    if (event.event === 'stopped') this.#listeners.tellLast(event)
    else this.#listeners.tell('message' in event ? { ...event, message: withNames(event.message) } : event)
  }
}

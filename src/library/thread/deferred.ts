/** A daemon that is chosen when it starts. */
import type { PeerDaemon } from '../../daemon/contract.ts'
import { Listeners } from '../../daemon/listeners.ts'
import type { PeerEvent, PeerStatus } from '../../observe/events.ts'
import { systemLog } from '../../platform/node/log.ts'
import { GrapevineError } from '../../util/errors.ts'

export class DeferredDaemon implements PeerDaemon {
  readonly #listeners = new Listeners(systemLog({ level: 'warn', json: true }))
  readonly #finish = Promise.withResolvers<{ readonly reason: string }>()
  readonly finished = this.#finish.promise
  readonly #choose: () => Promise<PeerDaemon>
  #choosing: Promise<PeerDaemon> | undefined
  #chosen: PeerDaemon | undefined

  constructor(choose: () => Promise<PeerDaemon>) {
    this.#choose = choose
    this.finished.catch(() => undefined)
  }

  get dataDir(): PeerDaemon['dataDir'] {
    return this.#chosen?.dataDir ?? null
  }

  get dashboard(): PeerDaemon['dashboard'] {
    return this.#chosen?.dashboard ?? null
  }

  get invitation(): string | null {
    return this.#chosen?.invitation ?? null
  }

  get events(): AsyncIterable<PeerEvent> {
    return this.#listeners.stream()
  }

  on(listener: (event: PeerEvent) => void): () => void {
    return this.#listeners.add(listener)
  }

  status(): PeerStatus {
    if (this.#chosen !== undefined) return this.#chosen.status()
    throw new GrapevineError('not_running', 'local', 'This peer is not running: await start() first.')
  }

  async start(signal?: AbortSignal): Promise<void> {
    await (await this.#daemon()).start(signal)
  }

  async stop(reason?: string): Promise<void> {
    await (await this.#daemon()).stop(reason)
  }

  #daemon(): Promise<PeerDaemon> {
    if (this.#choosing !== undefined) return this.#choosing
    this.#choosing = this.#choose().then((daemon) => {
      daemon.on((event) => (event.event === 'stopped' ? this.#listeners.tellLast(event) : this.#listeners.tell(event)))
      this.#chosen = daemon
      return daemon
    })
    this.#finish.resolve(this.#choosing.then(({ finished }) => finished))
    return this.#choosing
  }
}

/** A proxy that creates its daemon only at the first call of `start` or `stop`, because choosing the daemon is asynchronous. */
import type { PeerDaemon } from '../../daemon/contract.ts'
import { DaemonProxy } from '../../daemon/proxy.ts'

export class DeferredDaemon extends DaemonProxy implements PeerDaemon {
  readonly #choose: () => Promise<PeerDaemon>
  #choosing: Promise<PeerDaemon> | undefined

  constructor(choose: () => Promise<PeerDaemon>) {
    super()
    this.#choose = choose
  }

  async start(signal?: AbortSignal): Promise<void> {
    await (await this.#chosen()).start(signal)
  }

  async stop(reason?: string): Promise<void> {
    await (await this.#chosen()).stop(reason)
  }

  #chosen(): Promise<PeerDaemon> {
    if (this.#choosing !== undefined) return this.#choosing
    this.#choosing = this.#choose().then((daemon) => {
      daemon.on((event) => (event.event === 'stopped' ? this.listeners.tellLast(event) : this.listeners.tell(event)))
      this.daemon = daemon
      return daemon
    })
    this.finish.resolve(this.#choosing.then(({ finished }) => finished))
    return this.#choosing
  }
}

/**
 * Restarts the peers of hosts that died or rebooted while their launcher runs. Peers that failed with an error are left alone. A lost
 * connection is always opened again, and counts as a restart only if a peer had to be started.
 */
import type { HostEvent } from '../observe/events.ts'
import { systemClock } from '../util/system-clock.ts'
import { type HostContext, LaunchedHost } from './launched-host.ts'
import { RESTARTS } from './limits.ts'
import { sameAgain } from './restart-advice.ts'

interface Steps {
  prepare(host: LaunchedHost): Promise<boolean>
  /** Starts the host's peers. With `adoptsOnly`, peers that are still running are watched again, but no peer is started. */
  start(host: LaunchedHost, adoptsOnly: boolean): Promise<boolean>
}

export class Restarts {
  readonly #hosts: LaunchedHost[]
  readonly #context: HostContext
  readonly #signal: AbortSignal
  readonly #steps: Steps
  /** For each `LaunchedHost` that replaced another after a restart, the number of restarts that the host had used before. */
  readonly #usedBefore = new WeakMap<LaunchedHost, number>()
  /**
   * The restarts in progress. The key is the `LaunchedHost` that went down and not the host's name, because its replacement, which has the
   * same name, may die before the restart is complete and then needs a restart of its own.
   */
  readonly #inProgress = new Map<LaunchedHost, Promise<void>>()

  /** `hosts` is modified: when a host is reached again, a new `LaunchedHost` replaces its entry. */
  constructor(hosts: LaunchedHost[], context: HostContext, signal: AbortSignal, steps: Steps) {
    this.#hosts = hosts
    this.#context = context
    this.#signal = signal
    this.#steps = steps
  }

  /** Begins to reconnect to a host that went down. Returns whether the host's dead peers will be restarted. */
  ask(down: LaunchedHost, why: 'killed' | 'disconnected'): boolean {
    const mayRestart = this.#used(down) < RESTARTS.most
    if (this.#inProgress.has(down) || (why === 'killed' && !mayRestart)) return mayRestart
    // The wait rejects if the launcher stops, which is not an error.
    const restart = this.#restart(down).catch(() => undefined)
    this.#inProgress.set(
      down,
      restart.finally(() => this.#inProgress.delete(down)),
    )
    return mayRestart
  }

  #used(host: LaunchedHost): number {
    const before = this.#usedBefore.get(host)
    return before === undefined ? 0 : before + (host.wasAdopted ? 0 : 1)
  }

  /** Waits for the restarts that are in progress, and resolves with whether there were any. */
  async settled(): Promise<boolean> {
    return (await Promise.all(this.#inProgress.values())).length > 0
  }

  async #restart(down: LaunchedHost): Promise<void> {
    const { emit } = this.#context
    const place = this.#hosts.indexOf(down)
    let failure: HostEvent | null = null
    for (let attempt = 0; attempt < RESTARTS.attempts; attempt++) {
      await systemClock.sleep(Math.min(RESTARTS.lastMs, RESTARTS.firstMs * 2 ** attempt), this.#signal)
      if (down.isGivenBack) return
      let isReached = false
      const heldBack = (event: HostEvent) => {
        if (isReached) emit(event)
        failure = event
      }
      const host = new LaunchedHost(down.host, { ...this.#context, emit: heldBack })
      const hangUp = () => void host.close()
      this.#signal.addEventListener('abort', hangUp)
      isReached = await this.#steps.prepare(host)
      this.#signal.removeEventListener('abort', hangUp)
      this.#signal.throwIfAborted()
      if (down.isGivenBack) return host.close()
      if (!isReached) continue
      this.#hosts[place] = host
      await down.close()
      this.#usedBefore.set(host, this.#used(down))
      const hasStarted = await this.#steps.start(host, this.#used(down) >= RESTARTS.most)
      // If the connection dropped again during the start, this attempt has failed and the loop tries again.
      if (hasStarted || host.isConnected || this.#inProgress.has(host)) return
    }
    const { message = '' } = failure ?? {}
    emit({
      event: 'host',
      host: down.host.name,
      state: 'failed',
      peers: [],
      message: `it did not come back (${message}); ${sameAgain(this.#context.givenBack?.())} tries again`,
    })
  }
}

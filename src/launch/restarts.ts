/**
 * Restarts the peers of hosts that died or rebooted while their launcher runs. Peers that failed with an error are left alone. A lost
 * connection is always opened again, and counts as a restart only if a peer had to be started.
 */
import type { HostEvent } from '../observe/events.ts'
import { systemClock } from '../platform/node/clock.ts'
import { type HostContext, LaunchedHost } from './launched-host.ts'
import { RESTARTS } from './limits.ts'
import { sameAgain } from './restart-advice.ts'

interface Steps {
  prepare(host: LaunchedHost): Promise<boolean>
  /** With `adoptsOnly`, running peers are followed again, but none is started. */
  start(host: LaunchedHost, adoptsOnly: boolean): Promise<boolean>
}

export class Restarts {
  readonly #hosts: LaunchedHost[]
  readonly #context: HostContext
  readonly #signal: AbortSignal
  readonly #steps: Steps
  /** For each replacement of a host, the restarts that were used before it. */
  readonly #usedBefore = new WeakMap<LaunchedHost, number>()
  /**
   * The restarts in progress. The key is the `LaunchedHost` that went down and not the host's name, because its replacement, which has the
   * same name, may die before the restart is complete and then needs a restart of its own.
   */
  readonly #underWay = new Map<LaunchedHost, Promise<void>>()

  /** `hosts` is modified: when a host is reached again, a new `LaunchedHost` replaces its entry. */
  constructor(hosts: LaunchedHost[], context: HostContext, signal: AbortSignal, steps: Steps) {
    this.#hosts = hosts
    this.#context = context
    this.#signal = signal
    this.#steps = steps
  }

  /** Returns whether the host's dead peers will be restarted. */
  ask(down: LaunchedHost, why: 'killed' | 'disconnected'): boolean {
    const mayRestart = this.#used(down) < RESTARTS.most
    if (this.#underWay.has(down) || (why === 'killed' && !mayRestart)) return mayRestart
    // The wait rejects if the launcher stops, which is not an error.
    const restart = this.#restart(down).catch(() => undefined)
    this.#underWay.set(
      down,
      restart.finally(() => this.#underWay.delete(down)),
    )
    return mayRestart
  }

  #used(host: LaunchedHost): number {
    const before = this.#usedBefore.get(host)
    return before === undefined ? 0 : before + (host.wasAdopted ? 0 : 1)
  }

  /** Waits for the restarts that are under way, and resolves with whether there were any. */
  async settled(): Promise<boolean> {
    return (await Promise.all(this.#underWay.values())).length > 0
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
      // If the connection dropped again during the start, that was only a failed attempt.
      if (hasStarted || host.isConnected || this.#underWay.has(host)) return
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

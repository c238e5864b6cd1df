/**
 * A proxy for a daemon that is created only by `start`. The proxy accepts listeners before the start, and afterwards forwards the daemon's
 * state.
 */
import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import { systemLog } from '../platform/node/log.ts'
import { GrapevineError } from '../util/errors.ts'
import type { PeerDaemon } from './contract.ts'
import { Listeners } from './listeners.ts'

export type ShownDaemon = Pick<PeerDaemon, 'dataDir' | 'dashboard' | 'invitation'> & { status(): PeerStatus | null }

export class DaemonProxy<Daemon extends ShownDaemon = PeerDaemon> {
  protected readonly listeners: Listeners
  protected readonly finish = Promise.withResolvers<{ readonly reason: string }>()
  readonly finished = this.finish.promise
  protected daemon: Daemon | null = null

  constructor(log = systemLog({ level: 'warn', json: true })) {
    this.listeners = new Listeners(log)
    this.finished.catch(() => undefined)
  }

  get dataDir(): PeerDaemon['dataDir'] {
    return this.daemon?.dataDir ?? null
  }

  get dashboard(): PeerDaemon['dashboard'] {
    return this.daemon?.dashboard ?? null
  }

  get invitation(): string | null {
    return this.daemon?.invitation ?? null
  }

  get events(): AsyncIterable<PeerEvent> {
    return this.listeners.stream()
  }

  on(listener: (event: PeerEvent) => void): () => void {
    return this.listeners.add(listener)
  }

  status(): PeerStatus {
    const status = this.daemon?.status()
    if (status) return status
    throw new GrapevineError('not_running', 'local', 'This peer is not running: await start() first.')
  }
}

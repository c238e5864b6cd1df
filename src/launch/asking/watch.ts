/**
 * Polls the hosts on which a launcher (the process started with `--hosts`) runs peers, over its open connections. It stores their answers
 * in the data folder, reports each kind of exception that their peers raise once, and fetches a host's results when its peers have ended.
 * No method throws; the next command fetches whatever is missing.
 */

import { setTimeout as wait } from 'node:timers/promises'
import type { PeerEvent } from '../../observe/events.ts'
import { terminalSafe, terminalSafeLines } from '../../observe/format.ts'
import { idleText } from '../../observe/terminal/host-status.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { type HostPeer, hasEnded } from '../../ports/hosts.ts'
import type { Host } from '../../settings/machines/hosts.ts'
import { loadHosts, unaskedHost } from '../../store/hosts.ts'
import { within } from '../../util/deadline.ts'
import { isLeaving } from '../../util/findings/apply.ts'
import { commandLine } from '../../util/shell/command.ts'
import { systemClock } from '../../util/system-clock.ts'
import { kindOf } from '../../util/thrown.ts'
import type { HostRecord } from '../record.ts'
import type { Link } from '../ssh.ts'
import { AskedHost } from './asked-host.ts'
import { ASK_PERIOD_MS, LAST_FETCH_MS, STORE_SECONDS } from './limits.ts'

interface Watched {
  readonly asked: AskedHost
  /** The total steps of the host's peers when this launcher started. */
  readonly stepsBefore: number
  /** The host's latest poll. Polls are chained, because a link can carry only one fetch at a time. */
  turn: Promise<void>
  stored: string
}

export class HostsWatch {
  readonly #emit: (event: PeerEvent) => void
  readonly #hosts = new Map<string, Watched>()
  readonly #reportedExceptions = new Set<string>()
  /** The data folders of the peers that were frozen (running, but not answering) at their last poll. */
  readonly #frozen = new Set<string>()
  /** The data folder's path as the user typed it. */
  #folder = ''

  constructor(emit: (event: PeerEvent) => void) {
    this.#emit = emit
  }

  /** Loads the stored state of the hosts. Call this once the run exists. */
  async open(folder: string, run: string, record: HostRecord, hosts: readonly Host[]): Promise<void> {
    const storage = folderStorage(folder)
    const stored = await loadHosts(storage, run).catch(() => [])
    this.#folder = folder
    for (const host of hosts) {
      const known = stored.find((one) => one.host.name === host.name) ?? { ...unaskedHost(host), isFinal: true }
      const asked = new AskedHost(storage, run, record.ownerOn(host), known)
      this.#hosts.set(host.name, { asked, stepsBefore: stepsOf(known.peers), turn: Promise.resolve(), stored: '' })
    }
  }

  of({ name }: Pick<Host, 'name'>): AskedHost | undefined {
    return this.#hosts.get(name)?.asked
  }

  /** Resolves after the first poll. Polling continues in the background until the host's peers have ended or the link is closed. */
  async follow(host: Host, link: Link, signal: AbortSignal): Promise<void> {
    let isOpen = true
    void link.ended.then(() => {
      isOpen = false
    })
    const again = async () => {
      while ((await wait(ASK_PERIOD_MS, true, { ref: false })) && isOpen && !signal.aborted && this.of(host)?.isActive)
        await this.#poll(host, link)
    }
    await this.#poll(host, link)
    void again()
  }

  /** Polls the host a last time and fetches its results, after its peers were stopped. */
  finish(host: Host, link: Link): Promise<void> {
    return within(systemClock, LAST_FETCH_MS, this.#poll(host, link))
  }

  /** Warns, at the end of the run, about hosts whose peers made no steps. */
  warnOfIdle(): void {
    const ended = [...this.#hosts].filter(([, { asked }]) => asked.known.isFinal && asked.known.failure === null)
    // The summary names the peers that have left because of their environments.
    const idle = ended.filter(
      ([, { asked, stepsBefore }]) => stepsOf(asked.known.peers) === stepsBefore && !asked.known.peers.some(({ code }) => isLeaving(code)),
    )
    if (idle.length > 0) this.#emit({ event: 'warning', code: 'host_idle', message: idleText(idle.map(([name]) => name)) })
  }

  /** Merges `news` into what is known of the host, and stores the result in the data folder. */
  async update(host: Host, news: Partial<AskedHost['known']>): Promise<void> {
    const asked = this.of(host)
    if (asked === undefined) return
    asked.known = { ...asked.known, ...news }
    await asked.save().catch(() => undefined)
  }

  async #poll(host: Host, link: Link): Promise<void> {
    const watched = this.#hosts.get(host.name)
    if (watched === undefined) return
    const { asked } = watched
    const look = async () => {
      await asked.ask(link)
      const { peers } = asked.known
      for (const peer of peers) this.#tellExceptions(peer)
      for (const peer of peers) this.#tellIfFrozen(peer)
      if (peers.every(hasEnded)) await asked.fetch(link).catch(() => undefined)
      const states = peers.map(({ state, steps, exceptions }) => [state, steps > 0, exceptions.length])
      const news = String([states, asked.known.isFinal, Math.floor(systemClock.unixSeconds() / STORE_SECONDS)])
      if (news !== watched.stored) await asked.save()
      watched.stored = news
    }
    watched.turn = watched.turn.then(look).catch(() => undefined)
    await watched.turn
  }

  /** Resolves when the polls in progress have finished. */
  async settled(): Promise<void> {
    await Promise.all([...this.#hosts.values()].map(({ turn }) => turn))
  }

  #tellIfFrozen({ name, folder, state, cause }: HostPeer): void {
    if (state !== 'frozen') this.#frozen.delete(folder)
    else if (!this.#frozen.has(folder)) {
      this.#frozen.add(folder)
      this.#emit({ event: 'warning', code: 'host_frozen', message: terminalSafe(`Peer ${name} is frozen: ${cause}.`) })
    }
  }

  #tellExceptions({ name, exceptions }: HostPeer): void {
    for (const { message, traceback } of exceptions) {
      // Drop the directories, because hosts keep the same files in different folders.
      const kind = kindOf(traceback ?? message).replace(/\/.*\//g, '')
      if (this.#reportedExceptions.has(kind)) continue
      this.#reportedExceptions.add(kind)
      const text = `Peer ${name}: ${message} Its log: ${commandLine(['logs', name], { 'data-dir': this.#folder })}`
      this.#emit({
        event: 'warning',
        code: 'host_exception',
        message: terminalSafe(text),
        ...(traceback === null ? {} : { traceback: terminalSafeLines(traceback) }),
      })
    }
  }
}

function stepsOf(peers: readonly HostPeer[]): number {
  return peers.reduce((sum, { steps }) => sum + steps, 0)
}

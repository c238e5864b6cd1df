/**
 * One host (a machine on which `--hosts` started peers of a run). `known` is what the local data folder has stored about the host, and the
 * methods update it over a `Link`, which is the connection to that host. The methods pass on the errors of the link and the storage.
 */

import { type HostPeer, type HostStatus, hasEnded } from '../../ports/hosts.ts'
import type { HeldLedger } from '../../ports/ledger.ts'
import type { Storage } from '../../ports/storage.ts'
import { givenBackName, hostLedgerName, hostPeersSchema, type KnownHost, saveHost } from '../../store/hosts.ts'
import { systemClock } from '../../util/system-clock.ts'
import { ledgerText, readLedger } from '../../wire/ledger/encoding.ts'
import { EMPTY_LEDGER, merged } from '../../wire/ledger/merge.ts'
import type { Link } from '../ssh.ts'
import { inTime } from './in-time.ts'
import { ANSWER_MS } from './limits.ts'
import { fetchRecord, fetchResults } from './results.ts'

export class AskedHost {
  known: KnownHost
  /** Why the last attempt to reach the host failed, or null if it succeeded. */
  problem: string | null = null
  /** Whether this process has fetched the host's results. */
  isFetched = false
  /** The ledger in the host's last answer to this process, or null. */
  ledger: HeldLedger | null = null
  readonly #storage: Storage
  readonly #run: string
  readonly #owner: string

  /** `owner` is the name of this launcher's folder on the host (see `HostRecord.ownerOn`). */
  constructor(storage: Storage, run: string, owner: string, known: KnownHost) {
    this.known = known
    this.#storage = storage
    this.#run = run
    this.#owner = owner
  }

  /** Whether any peer was running on the host at its last answer. */
  get isActive(): boolean {
    return !this.known.peers.every(hasEnded)
  }

  async ask(link: Link): Promise<void> {
    const answer = await inTime(link.call('peers', this.#owner, this.#run), ANSWER_MS)
    const now = systemClock.unixSeconds()
    const mark = (await this.isGivenBack()) ? { givenBack: true } : {}
    const there = hostPeersSchema.parse(answer.peers).map((peer) => ({ ...this.#withLatestFigures(peer), ...mark }))
    // Keep the peers whose folders are gone from the host, so that their fetched results stay usable.
    const gone = this.known.peers.filter(({ id, name }) => id !== null && !there.some((peer) => peer.name === name || peer.id === id))
    const lost = { state: 'failed', cause: 'its data folder on the host was removed' } as const
    const peers = [...there, ...gone.map((peer) => (this.known.isFinal ? peer : { ...peer, ...lost }))]
    const isFinal = this.known.isFinal && JSON.stringify(peers) === JSON.stringify(this.known.peers)
    const failure = peers.every(hasEnded) ? this.known.failure : null
    this.known = { ...this.known, peers, isFinal, failure, askedAtUnixSeconds: now, clockAheadSeconds: Number(answer.unixSeconds) - now }
  }

  /** Merges the ledger of the host's peers into the stored copy, so that no count falls if their folders are lost. */
  async askLedger(link: Link): Promise<void> {
    const name = hostLedgerName(this.#run, this.#owner)
    const theirs = readLedger(await inTime(link.call('ledger', this.#owner, this.#run), ANSWER_MS))
    if (theirs === null) return
    const { ledger = EMPTY_LEDGER } = readLedger(await this.#storage.read(name)) ?? {}
    this.ledger = { ledger: merged(ledger, theirs.ledger), heard: theirs.heard }
    // The answer is still usable if the folder is read-only.
    await this.#storage.write(name, new TextEncoder().encode(ledgerText({ ...this.ledger, heard: [] }))).catch(() => undefined)
  }

  /**
   * Keeps the steps and return from the previous answer of a frozen (unresponsive) or failed peer, because its files may be older than that
   * answer.
   */
  #withLatestFigures(peer: HostPeer): HostPeer {
    const before = this.known.peers.find(({ id }) => id === peer.id)
    if ((peer.state !== 'frozen' && peer.state !== 'failed') || before === undefined || before.steps <= peer.steps) return peer
    return { ...peer, steps: before.steps, returnMean: before.returnMean, summary: before.summary ?? peer.summary }
  }

  /**
   * Fetches the results of the peers in the host's last answer. If one peer's fetch fails, the others are still fetched before the error is
   * thrown.
   */
  async fetch(link: Link): Promise<void> {
    if (this.known.isFinal) return
    const errors: unknown[] = []
    await this.askLedger(link)
    for (const { id, folder } of this.known.peers)
      if (id !== null) await fetchResults(link, this.#storage, this.#run, { id, folder }).catch((error: unknown) => errors.push(error))
    if (errors.length > 0) throw errors[0]
    this.isFetched = true
    this.known = { ...this.known, fetchedAtUnixSeconds: systemClock.unixSeconds(), isFinal: !this.isActive }
  }

  /** Fetches only the peers' run records, the files from which reports are made. Unlike `fetch`, this makes no peer write a checkpoint. */
  async fetchRecords(link: Link): Promise<void> {
    for (const { id, folder } of this.known.peers) if (id !== null) await fetchRecord(link, this.#storage, this.#run, { id, folder })
  }

  /** Marks the host as given back, which means that the user removed it from the run with `stop --host`. */
  giveBack(): Promise<void> {
    return this.#storage.write(givenBackName(this.#run, this.#owner), new Uint8Array())
  }

  async isGivenBack(): Promise<boolean> {
    return (await this.#storage.read(givenBackName(this.#run, this.#owner))) !== null
  }

  save(): Promise<void> {
    return saveHost(this.#storage, this.#run, this.#owner, this.known)
  }

  /**
   * The host's state for display. If the host could not be reached, `ageSeconds` is the age of its last answer or, with `ofResults`, of the
   * files last fetched from it.
   */
  hostStatus(ofResults = false): HostStatus {
    const { host, peers, failure, askedAtUnixSeconds, fetchedAtUnixSeconds } = this.known
    const at = this.problem === null ? null : ofResults ? fetchedAtUnixSeconds : askedAtUnixSeconds
    return { host: host.name, peers, failure, problem: this.problem, ageSeconds: at && Math.max(0, systemClock.unixSeconds() - at) }
  }
}

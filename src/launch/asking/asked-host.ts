/** One host of a run: what the data folder knows of it, brought up to date over a link. Methods throw what the link and the storage do. */
import { systemClock } from '../../platform/node/clock.ts'
import { type HostStanding, hasEnded } from '../../ports/hosts.ts'
import type { Storage } from '../../ports/storage.ts'
import { hostPeersSchema, type KnownHost, saveHost } from '../../store/hosts.ts'
import type { Link } from '../ssh.ts'
import { inTime } from './in-time.ts'
import { ANSWER_MS } from './limits.ts'
import { fetchResults } from './results.ts'

export class AskedHost {
  known: KnownHost
  /** Why it could not be asked last time. */
  problem: string | null = null
  /** This process has fetched its results. */
  isFetched = false
  readonly #storage: Storage
  readonly #run: string
  readonly #owner: string

  /** `owner`: see HostRecord. */
  constructor(storage: Storage, run: string, owner: string, known: KnownHost) {
    this.known = known
    this.#storage = storage
    this.#run = run
    this.#owner = owner
  }

  /** Whether a peer ran there at its last answer. */
  get isActive(): boolean {
    return !this.known.peers.every(hasEnded)
  }

  async ask(link: Link): Promise<void> {
    const answer = await inTime(link.call('peers', this.#owner, this.#run), ANSWER_MS)
    const now = systemClock.unixSeconds()
    const there = hostPeersSchema.parse(answer.peers)
    // What was fetched stays usable after the host was cleaned up.
    const gone = this.known.peers.filter(({ id, name }) => id !== null && !there.some((peer) => peer.name === name || peer.id === id))
    const lost = { state: 'failed', cause: 'its data folder on the host was removed' } as const
    const peers = [...there, ...gone.map((peer) => (this.known.isFinal ? peer : { ...peer, ...lost }))]
    const isFinal = this.known.isFinal && JSON.stringify(peers) === JSON.stringify(this.known.peers)
    const failure = peers.every(hasEnded) ? this.known.failure : null
    this.known = { ...this.known, peers, isFinal, failure, askedAtUnixSeconds: now, clockAheadSeconds: Number(answer.unixSeconds) - now }
  }

  /** The results of the peers of its last answer. One that fails does not cost the others'. */
  async fetch(link: Link): Promise<void> {
    if (this.known.isFinal) return
    const errors: unknown[] = []
    for (const { id, folder } of this.known.peers)
      if (id !== null) await fetchResults(link, this.#storage, this.#run, { id, folder }).catch((error: unknown) => errors.push(error))
    if (errors.length > 0) throw errors[0]
    this.isFetched = true
    this.known = { ...this.known, fetchedAtUnixSeconds: systemClock.unixSeconds(), isFinal: !this.isActive }
  }

  save(): Promise<void> {
    return saveHost(this.#storage, this.#run, this.#owner, this.known)
  }

  /** `ofResults`: the age is that of the fetched files, and not of its last answer. */
  standing(ofResults = false): HostStanding {
    const { host, peers, failure, askedAtUnixSeconds, fetchedAtUnixSeconds } = this.known
    const at = this.problem === null ? null : ofResults ? fetchedAtUnixSeconds : askedAtUnixSeconds
    return { host: host.name, peers, failure, problem: this.problem, ageSeconds: at && Math.max(0, systemClock.unixSeconds() - at) }
  }
}

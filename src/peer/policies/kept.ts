/**
 * Fetches the best policies of trusted peers into the data folder (store/swarm-policies.ts). Every fetch has a deadline, and a failing peer
 * affects only its own policy.
 */
import { LEAST_MEMBERS } from '../../learn/search/limits.ts'
import type { PeerId } from '../../ports/network.ts'
import type { CheckpointFacts } from '../../store/checkpoint-file.ts'
import {
  checkedPolicy,
  type KnownPeer,
  type PolicyShape,
  policyName,
  type Roster,
  rivalName,
  saveRoster,
} from '../../store/swarm-policies.ts'
import { joined } from '../../util/bytes.ts'
import { withDeadline } from '../../util/deadline.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { decodeManifest } from '../../wire/manifest.ts'
import { maxBodyBytes } from '../joining/adopt.ts'
import { askForOffer, downloadBody, freezeMs } from '../joining/download.ts'
import { ANSWER_TIMEOUT_MS } from '../joining/limits.ts'
import { reachPeer } from '../membership/reach-peer.ts'
import type { PeerPorts } from '../run/run.ts'
import { FETCHES_AT_ONCE, MAX_KEPT_PEERS } from './limits.ts'
import { BEST, POLICY_PROTOCOL, RIVAL } from './protocol.ts'

/** For each peer that was asked: null if its policy was fetched, and otherwise the reason, as a clause for a message. */
export type Fetched = Readonly<Record<PeerId, string | null>>

export interface KeptOptions {
  readonly ports: Pick<PeerPorts, 'network' | 'clock' | 'storage'>
  /** Run id, hex. */
  readonly run: string
  /** The manifest and the sizes that a fetched policy must match. */
  readonly shape: PolicyShape
  /** The stored list of trusted peers. */
  readonly roster: Roster
  /**
   * This peer's encoded credential (its proof of the run's secret), to send with each request. It is empty if the other peers already get
   * it by gossip.
   */
  readonly credential: Uint8Array
  readonly signal: AbortSignal
}

const SILENT = 'it does not answer'

/** The reason to show for each error code. */
const PROBLEMS: Readonly<Record<string, string>> = {
  refused: SILENT,
  timeout: SILENT,
  reset: 'it broke off',
  wrong_peer: SILENT,
  swarm_key: 'its swarm key is not known here',
  not_admitted: 'it does not admit this peer',
}

export class KeptPolicies {
  readonly #options: KeptOptions
  /** The known trusted peers, most recently alive last. */
  readonly #peers: Map<PeerId, KnownPeer>
  /** The latest fetch in progress from each peer. */
  readonly #fetching = new Map<PeerId, Promise<string | null>>()
  #saved: { readonly text: string; readonly written: Promise<void> } | null = null
  /** The most replicas that one policy file can contain. In a hyperparameter search, the file also holds the peer's candidates. */
  readonly #replicas: number
  /** The bytes downloaded so far. */
  bytes = 0

  constructor(options: KeptOptions) {
    this.#options = options
    this.#replicas = 'search' in decodeManifest(options.shape.manifestBytes) ? 1 + LEAST_MEMBERS : 1
    this.#peers = new Map(options.roster.peers.map((peer) => [peer.id, peer]))
  }

  get ids(): readonly PeerId[] {
    return [...this.#peers.keys()]
  }

  /**
   * Records the peers that are alive and trusted now. To make room, the peers that have been gone longest are dropped, with their stored
   * policies. Fails with `storage`.
   */
  async note(alive: readonly Omit<KnownPeer, 'fetchedAtUnixSeconds'>[]): Promise<void> {
    const { ports, run } = this.#options
    for (const { id, name, addresses } of alive.slice(0, MAX_KEPT_PEERS)) {
      const known = this.#peers.get(id)
      this.#peers.delete(id)
      const where = addresses.length > 0 ? addresses : (known?.addresses ?? [])
      this.#peers.set(id, {
        id,
        name: name ?? known?.name ?? null,
        addresses: where,
        fetchedAtUnixSeconds: known?.fetchedAtUnixSeconds ?? null,
      })
    }
    const dropped = this.ids.slice(0, -MAX_KEPT_PEERS)
    for (const id of dropped) this.#peers.delete(id)
    const files = dropped.flatMap((id) => [policyName(run, id), rivalName(run, id)])
    await Promise.all([this.#save(), ...files.map((name) => ports.storage.remove(name))])
  }

  /** Fetches the policies of the known peers among `ids`, dialling those that are not connected. Never rejects. */
  async fetch(ids: readonly PeerId[]): Promise<Fetched> {
    const waiting = ids.filter((id) => this.#peers.has(id))
    const fetched: Record<PeerId, string | null> = {}
    const work = async () => {
      for (let id = waiting.pop(); id !== undefined; id = waiting.pop()) fetched[id] = await this.#inTurn(id)
    }
    await Promise.all(Array.from({ length: FETCHES_AT_ONCE }, work))
    return fetched
  }

  /**
   * Fetches after any fetch in progress from the same peer, whose policy may be older. If the peer did not respond to that fetch, this one
   * fails too without a new request.
   */
  #inTurn(id: PeerId): Promise<string | null> {
    const turn = (this.#fetching.get(id) ?? Promise.resolve(null)).then((problem) =>
      problem === SILENT ? problem : this.#download(id).then(() => null, problemOf),
    )
    this.#fetching.set(id, turn)
    return turn.finally(() => this.#fetching.get(id) === turn && this.#fetching.delete(id))
  }

  async #download(id: PeerId): Promise<void> {
    const { ports, run } = this.#options
    const { hasRival } = await this.#store(id, BEST, policyName(run, id))
    const known = this.#peers.get(id)
    if (known !== undefined) this.#peers.set(id, { ...known, fetchedAtUnixSeconds: ports.clock.unixSeconds() })
    await this.#save()
    // A rival is the peer's earlier best policy, which has not been compared with the one just fetched.
    if (hasRival) await this.#store(id, RIVAL, rivalName(run, id))
  }

  /** Downloads the policy that the request `kind` asks for into the file `name`. */
  async #store(id: PeerId, kind: number, name: string): Promise<CheckpointFacts> {
    const { ports, shape, credential, signal } = this.#options
    const { network, clock, storage } = ports
    const over = { network, clock, protocol: POLICY_PROTOCOL }
    const maxBytes = this.#replicas * (maxBodyBytes(shape) + normaliserBytes(shape)) + 2 * shape.manifestBytes.length
    const late = new GrapevineError('timeout', 'peer', `Peer ${id} does not answer.`)
    const offer = await withDeadline(clock, ANSWER_TIMEOUT_MS + freezeMs(maxBytes), signal, late, async (inTime) => {
      const isConnected = network.peers().some((peer) => peer.id === id)
      const { addresses = [] } = this.#peers.get(id) ?? {}
      if (!isConnected && addresses.length === 0) throw late
      if (!isConnected) await reachPeer({ network, clock, signal: inTime }, addresses)
      return askForOffer(over, id, joined([Uint8Array.of(kind), credential]), maxBytes, inTime)
    })
    const bytes = await downloadBody(over, id, offer, signal)
    this.bytes += bytes.length
    const { facts } = checkedPolicy(bytes, shape)
    signal.throwIfAborted()
    await storage.write(name, bytes)
    return facts
  }

  /** Saves the list of peers, and settles once its current state is stored. */
  #save(): Promise<void> {
    const { ports, run, roster } = this.#options
    const peers = [...this.#peers.values()]
    const text = JSON.stringify(peers)
    if (text === this.#saved?.text || peers.length === 0) return this.#saved?.written ?? Promise.resolve()
    const written = saveRoster(ports.storage, run, { ...roster, peers })
    this.#saved = { text, written }
    written.catch(() => {
      this.#saved = null
    })
    return written
  }
}

/** The size of the normalisers in a checkpoint: four float64 arrays each. */
function normaliserBytes({ normaliserSizes }: PolicyShape): number {
  return normaliserSizes.reduce((sum, size) => sum + 4 * size * Float64Array.BYTES_PER_ELEMENT, 0)
}

function problemOf(error: unknown): string {
  if (!(error instanceof GrapevineError)) return messageOf(error)
  if (error.code === 'refused' && error.fault === 'peer') return 'it does not trust this peer'
  if (error.code === 'bad_checkpoint') return `its policy cannot be used: ${error.data.problem}`
  return PROBLEMS[error.code] ?? error.message.replace(/\.$/, '')
}

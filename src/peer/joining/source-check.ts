/**
 * Checks whether a source peer's snapshot is close to the rest of the swarm. While it joins, a peer receives heartbeats with sketches
 * (small random projections) of their senders' replicas, which reveal a snapshot that is far from all of them. Only the latest heartbeat
 * from each of at most MAX_HEARTBEATS_COMPARED senders is kept.
 *
 * A replica's `version` is its update count.
 */
import { isFarFrom, Sketcher } from '../../average/sketch.ts'
import type { PeerEvent } from '../../observe/events.ts'
import type { Clock } from '../../ports/clock.ts'
import type { PeerId, Verdict } from '../../ports/network.ts'
import { decodeHeartbeat, type Heartbeat } from '../../wire/heartbeat.ts'
import { MAX_HEARTBEAT_BYTES } from '../../wire/limits.ts'
import { heartbeatTopic } from '../../wire/protocol.ts'
import { MAX_ANNOUNCED_ADDRESSES } from '../membership/limits.ts'
import { isNewer, type RemotePeers } from '../membership/remote-peers.ts'
import type { PeerPorts, Run } from '../run/run.ts'
import { ARRIVAL_CHECK_MS, MAX_HEARTBEATS_COMPARED } from './limits.ts'

/** The parts of a source peer's snapshot that can be compared with heartbeats. */
export interface SketchedSnapshot {
  readonly from: PeerId
  readonly version: number
  readonly sketch: Float32Array
}

/** `unknown` means that no heartbeat has arrived from another peer that has trained. */
export type SourceVerdict = 'near' | 'far' | 'unknown'

export class SourceCheck {
  readonly #heartbeats = new Map<PeerId, Heartbeat>()
  readonly #bytes = new Map<PeerId, Uint8Array>()
  readonly sketcher: Sketcher
  readonly #initial: Float32Array
  /** In a hyperparameter search the peers' weights are far apart on purpose, so they are not judged. */
  readonly #isSearch: boolean

  /** Subscribes to heartbeats, until the running peer replaces this subscription with its own. */
  constructor(run: Run, { network }: PeerPorts) {
    this.sketcher = new Sketcher(run.id, run.initial)
    this.#initial = run.initial
    this.#isSearch = 'search' in run.manifest
    network.subscribe(heartbeatTopic(run.id), MAX_HEARTBEAT_BYTES, (publisher, bytes) =>
      publisher === network.id ? 'ignore' : this.#receive(publisher, bytes),
    )
  }

  /** The latest encoded heartbeat from each sender. The running peer is given these, so that it need not wait for new ones. */
  heard(): ReadonlyMap<PeerId, Uint8Array> {
    return this.#bytes
  }

  /** The addresses announced in heartbeats, except those of the peers in `asked` and of peers that are leaving. */
  addresses(asked: ReadonlySet<PeerId>): readonly string[] {
    const others = [...this.#heartbeats].filter(([id, { leaving }]) => !asked.has(id) && !leaving)
    return others.flatMap(([, { addresses }]) => addresses.slice(0, MAX_ANNOUNCED_ADDRESSES))
  }

  judge(snapshot: SketchedSnapshot): SourceVerdict {
    return this.#isSearch ? 'unknown' : judgeSource(snapshot, this.#heartbeats, this.#initial)
  }

  #receive(publisher: PeerId, bytes: Uint8Array): Verdict {
    let heartbeat: Heartbeat
    try {
      heartbeat = decodeHeartbeat(bytes)
    } catch {
      return 'reject'
    }
    const before = this.#heartbeats.get(publisher) ?? null
    if (!isNewer(heartbeat, before) || (before === null && this.#heartbeats.size >= MAX_HEARTBEATS_COMPARED)) return 'ignore'
    this.#heartbeats.set(publisher, heartbeat)
    this.#bytes.set(publisher, bytes.slice())
    return 'accept'
  }
}

/** Judges a snapshot against the heartbeats of all peers except its source. */
export function judgeSource(
  { from, version, sketch }: SketchedSnapshot,
  heartbeats: ReadonlyMap<PeerId, Pick<Heartbeat, 'sketch' | 'version' | 'leaving' | 'observing'>>,
  initial: Float32Array,
): SourceVerdict {
  // The replica of a peer that has not trained yet, or only observes, does not show where the swarm is.
  const others = [...heartbeats]
    .filter(([id, heartbeat]) => id !== from && heartbeat.version > 0 && !heartbeat.leaving && !heartbeat.observing)
    .map(([, heartbeat]) => heartbeat)
  if (others.length === 0) return 'unknown'
  return isFarFrom({ sketch, version }, others, initial) ? 'far' : 'near'
}

/**
 * Schedules a later check of weights that were copied before any other peer's heartbeat arrived, and warns if they are far from the
 * swarm's. `initial` holds the run's initial parameters. The returned function cancels the check.
 */
export function compareLater(
  snapshot: SketchedSnapshot,
  initial: Float32Array,
  remotes: RemotePeers,
  clock: Clock,
  emit: (event: PeerEvent) => void,
): () => void {
  return clock.after(ARRIVAL_CHECK_MS, () => {
    if (judgeSource(snapshot, remotes.heartbeats(), initial) !== 'far') return
    const message = farSource(snapshot.from, 'taken before others were heard; to be safe, stop and join through another one')
    emit({ event: 'warning', code: FAR_SOURCE, message })
  })
}

/** The code of the warning that a source peer's weights are far from the swarm's. */
export const FAR_SOURCE = 'far_donor'

/** The text of the FAR_SOURCE warning. `then` says what was done about it, or what the user should do. */
export function farSource(from: PeerId, then: string): string {
  return `The weights of peer ${from} are far from where the heartbeats of all other peers say that the swarm is: that peer lies, or has gone astray (${then}).`
}

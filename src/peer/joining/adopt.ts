/**
 * Copies a source peer's snapshot into this peer's learner. The snapshot is requested, downloaded, verified, and compared with the sketches
 * (small random projections of the weights) in other peers' heartbeats. If a source peer fails, the next one is tried. A snapshot near the
 * rest of the swarm is preferred to one that is far from it.
 *
 * A snapshot's `version` is its update count. An offer is the source peer's description of a snapshot: its size and digests.
 */

import { equals as equalBytes } from 'uint8arrays/equals'
import { toString as encodeText } from 'uint8arrays/to-string'
import type { Sketcher } from '../../average/sketch.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Replica } from '../../ports/replica.ts'
import { withDeadline } from '../../util/deadline.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { runId } from '../../wire/manifest.ts'
import { decodeReplica } from '../../wire/replica.ts'
import type { Offer } from '../../wire/state.ts'
import type { ReplicaProgress } from '../membership/standings.ts'
import type { PeerPorts, Run } from '../run/run.ts'
import { downloadBody, downloadManifest, freezeMs, privateRunOf, requestOffer } from './download.ts'
import { BUSY_PATIENCE_MS, BUSY_RETRY_MS, JOIN_TIMEOUT_MS, REPLICA_OVERHEAD_BYTES, RESET_RETRIES } from './limits.ts'
import type { MayGiveReplica } from './own-trust.ts'
import { FAR_SOURCE, farSource, type SketchedSnapshot, SourceCheck } from './source-check.ts'

/** The error codes of a peer that is reachable but cannot serve a snapshot yet. */
const NOT_YET: readonly string[] = ['busy', 'gone']

export type Warn = (code: string, message: string) => void

export interface Adopted {
  readonly from: PeerId
  readonly version: number
  /** The environment steps that the replica has learned from. */
  readonly steps: number
  /** SHA-256 (hex) of the parameters that the learner now holds. */
  readonly digest: string
  /** The snapshot's sketch. `judged` is true if there were other peers' heartbeats to compare it with. */
  readonly source: SketchedSnapshot & ReplicaProgress & { readonly judged: boolean }
  /** The latest heartbeat from each peer that was heard during the download. */
  readonly heard: ReadonlyMap<PeerId, Uint8Array>
}

export interface Downloaded extends SketchedSnapshot {
  readonly learnedSteps: number
  readonly replica: Replica
}

/**
 * Adopts a complete snapshot from one source peer. It tries `first`, the peer that sent the manifest; then other connected peers; then
 * `addresses`; then peers known from heartbeats. Every peer but `first` must pass the trust check `mayGive`.
 */
export async function adoptFrom(
  first: PeerId,
  addresses: readonly string[],
  run: Run,
  ports: PeerPorts,
  signal: AbortSignal,
  warn: Warn,
  mayGive: MayGiveReplica,
): Promise<Adopted> {
  const failures: string[] = []
  const attempt = async <T>(work: () => Promise<T>): Promise<T | null> => {
    try {
      return await work()
    } catch (error) {
      signal.throwIfAborted()
      const code = error instanceof GrapevineError ? error.code : ''
      if (NOT_YET.includes(code) || (code === 'reset' && resets++ < RESET_RETRIES)) isPromising = true
      failures.push(messageOf(error))
      ports.log.info('trying another peer for the weights of the run', { reason: messageOf(error) })
      return null
    }
  }
  /** True if a peer that failed may be able to serve its weights shortly. */
  let isPromising = false
  let resets = 0
  const check = new SourceCheck(run, ports)
  // The user asked to join this run, so a peer that has no means of trusting anybody may still copy from any peer in it.
  const isRequestedByUser = true
  const asked = new Set<PeerId>()
  const dialled = new Set<string>()
  const nextAddress = () => [...addresses, ...check.addresses(asked)].find((address) => !dialled.has(address))
  /** The first snapshot that was far from the swarm's weights. It is adopted only if no better one is found. */
  let far: Downloaded | null = null
  // Allow for two snapshots, because a busy source peer must first serve another joiner.
  const limitMs = JOIN_TIMEOUT_MS + 2 * freezeMs(maxBodyBytes(run))
  const late = new GrapevineError('timeout', 'network', `It took more than ${Math.round(limitMs / 1_000)} s.`)
  const adopted = await withDeadline(ports.clock, limitMs, signal, late, async (inTime) => {
    for (let source: PeerId | null = first; !inTime.aborted;) {
      if (source !== null && !asked.has(source)) {
        const from = source
        asked.add(from)
        const snapshot = await attempt(async () => {
          if (from !== first) await requireSameRun(from, run, ports, inTime)
          if (from !== first && !(await mayGive(from, isRequestedByUser, inTime))) throw notTrusted(from)
          const offer = await requestOffer(ports, from, maxBodyBytes(run), inTime, BUSY_PATIENCE_MS)
          return download(from, offer, run, ports, signal, check.sketcher)
        })
        if (snapshot !== null && check.judge(snapshot) === 'far') far ??= snapshot
        else if (snapshot !== null) {
          const adopted = await attempt(() => adopt(snapshot, run, ports, check))
          if (adopted !== null && far !== null) warn(FAR_SOURCE, farSource(far.from, `those of peer ${from} were taken instead`))
          if (adopted !== null) return adopted
        }
      }
      source = ports.network.peers().find(({ id, relayed }) => !asked.has(id) && relayed !== true)?.id ?? null
      if (source !== null) continue
      const address = nextAddress()
      if (address === undefined) {
        if (far !== null || !isPromising || ports.network.peers().length === 0) break
        // Every peer has been asked. Some were still joining or were serving other joiners, so ask them all again.
        isPromising = false
        asked.clear()
        await ports.clock.sleep(BUSY_RETRY_MS, inTime)
        continue
      }
      dialled.add(address)
      source = await attempt(() => ports.network.dial(address, inTime))
    }
    if (far === null) return null
    const last = far
    warn(FAR_SOURCE, farSource(last.from, 'taken all the same: no other peer gave any; to be safe, stop and join through another one'))
    return attempt(() => adopt(last, run, ports, check))
  })
  if (adopted !== null) return adopted
  throw new GrapevineError(
    'no_donor',
    'network',
    `Reached the swarm, but no peer could send its weights: ${[...new Set(failures)].join(' ')} Try again, or join through another peer.`,
  )
}

export function notTrusted(peer: PeerId): GrapevineError {
  return new GrapevineError('refused', 'peer', `Peer ${peer} is not trusted.`)
}

/** Throws unless `peer` takes part in this run: a connected peer may be in another. */
export async function requireSameRun(peer: PeerId, run: Run, ports: PeerPorts, signal: AbortSignal): Promise<void> {
  const theirs = await downloadManifest(ports, peer, signal).then(runId, (error: unknown) => privateRunOf(error) ?? Promise.reject(error))
  if (theirs === run.id) return
  throw new GrapevineError('manifest_mismatch', 'peer', `Peer ${peer} takes part in another run.`)
}

/** Downloads a source peer's snapshot and checks its parameters against the offer's digest, without adopting it. */
export async function download(
  from: PeerId,
  offer: Offer,
  run: Run,
  ports: PeerPorts,
  signal: AbortSignal,
  sketcher: Sketcher,
): Promise<Downloaded> {
  const replica = decodeReplica(await downloadBody(ports, from, offer, signal), run.parameterCount)
  const { parameters, version } = replica
  if (!equalBytes(await ports.workers.compute.digest(parameters), offer.parameterDigest)) {
    throw new GrapevineError('bad_digest', 'peer', `Peer ${from} sent parameters that are not those it offered.`)
  }
  return { from, version, learnedSteps: offer.learnedSteps, sketch: sketcher.sketch(parameters), replica }
}

export async function adopt(snapshot: Downloaded, run: Run, ports: PeerPorts, check: SourceCheck): Promise<Adopted> {
  const { from, version, learnedSteps, sketch, replica } = snapshot
  await run.learner.adopt(replica)
  const digest = await ports.workers.compute.digest((await run.learner.snapshot()).parameters)
  const judged = check.judge(snapshot) !== 'unknown'
  const source = { from, version, learnedSteps, sketch, judged }
  return { from, version, steps: learnedSteps, digest: encodeText(digest, 'base16'), source, heard: check.heard() }
}

/** The largest valid snapshot size: parameters, target parameters and normalisers. */
export function maxBodyBytes(run: Pick<Run, 'parameterCount'>): number {
  return 2 * 4 * run.parameterCount + REPLICA_OVERHEAD_BYTES
}

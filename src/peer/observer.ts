/**
 * Follows a run without training, whatever its averaging strategy. Every OBSERVE_PERIOD_MS, the observer copies the snapshot of a random
 * training peer, as a joiner does: it downloads and verifies the snapshot, and compares it with the summaries of their parameters that the
 * other peers send in their heartbeats. It never sends parameters, so it affects no other replica, and costs other peers only an occasional
 * download. Its heartbeats mark it as an observer, so that others do not average with it. A failed download is counted, and the next peer
 * is tried. If no peer can serve a snapshot, the observer keeps its current replica.
 */

import { Sketcher } from '../average/sketch.ts'
import { distancePass } from '../average/threaded-passes.ts'
import { withDeadline } from '../util/deadline.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { tellMixed } from './gossip/rule.ts'
import { download, maxBodyBytes } from './joining/adopt.ts'
import { requestOffer } from './joining/download.ts'
import { JOIN_TIMEOUT_MS } from './joining/limits.ts'
import { judgeSource } from './joining/source-check.ts'
import { OBSERVE_PERIOD_MS, OBSERVE_REST } from './limits.ts'
import type { PeerContext } from './membership/context.ts'
import type { RemotePeer } from './membership/remote-peers.ts'

/** The `strategy` reported in an observer's `mix` events. */
const OBSERVING = 'observe'

export class Observer {
  readonly #context: PeerContext
  readonly #sketcher: Sketcher
  readonly #counts = { snapshotsFollowed: 0, snapshotsFailed: 0, snapshotsFar: 0 }

  constructor(context: PeerContext) {
    this.#context = context
    this.#sketcher = new Sketcher(context.run.id, context.run.initial)
  }

  counters(): Readonly<Record<string, number>> {
    return this.#counts
  }

  /** Runs until the peer stops. */
  async run(): Promise<void> {
    const { clock, signal } = this.#context
    while (!signal.aborted) {
      const startedAtMs = clock.now()
      await this.#followOne()
      const tookMs = clock.now() - startedAtMs
      await clock.sleep(Math.max(OBSERVE_PERIOD_MS - tookMs, OBSERVE_REST * tookMs), signal).catch(() => undefined)
    }
  }

  /** Tries one peer after another until a snapshot has been adopted. */
  async #followOne(): Promise<void> {
    const { clock, signal, log } = this.#context
    const late = new GrapevineError('timeout', 'peer', 'It took too long.')
    for (const remote of this.#inRandomOrder()) {
      if (signal.aborted) return
      try {
        if (await withDeadline(clock, JOIN_TIMEOUT_MS, signal, late, (inTime) => this.#take(remote, inTime))) return
      } catch (error) {
        if (signal.aborted) return
        this.#counts.snapshotsFailed++
        log.info('a snapshot could not be followed', { peer: remote.id, reason: messageOf(error) })
      }
    }
  }

  /** The connected training peers whose weights this peer may copy, except those that are muted for sending invalid messages. */
  #inRandomOrder(): readonly RemotePeer[] {
    const { remotes, clock, network, random, trusted } = this.#context
    const connected = new Set(network.peers().map(({ id }) => id))
    const order = remotes.partners().filter((remote) => connected.has(remote.id) && !remotes.isMuted(remote, clock.now()))
    return order
      .filter(({ id }) => trusted.may(id, 'give', 'requested replica'))
      .map((remote) => ({ remote, at: random.uniform() }))
      .sort((a, b) => a.at - b.at)
      .map(({ remote }) => remote)
  }

  /** Returns whether the peer's snapshot was adopted. A snapshot whose parameters are far from those of the other peers is refused. */
  async #take(remote: RemotePeer, signal: AbortSignal): Promise<boolean> {
    const { run, clock, remotes, snapshots } = this.#context
    const offer = await requestOffer(this.#context, remote.id, maxBodyBytes(run), signal)
    const receivedAtMs = clock.now()
    const snapshot = await download(remote.id, offer, run, this.#context, signal, this.#sketcher)
    if (judgeSource(snapshot, remotes.heartbeats(), run.initial) === 'far') {
      this.#counts.snapshotsFar++
      remotes.refuse(remote, 'far_donor', clock.now())
      return false
    }
    const { replica, version } = snapshot
    const before = await snapshots.take()
    const { norm, ownNorm } = await this.#distance(before.parameters, replica.parameters)
    await run.learner.adopt(replica)
    this.#counts.snapshotsFollowed++
    const distance = ownNorm === 0 ? null : norm / ownNorm
    // Reports the copy as a `mix` event, as if it were an averaging step.
    tellMixed({ author: remote, version, distance, bytes: offer.bodyBytes, receivedAtMs }, OBSERVING, this.#context)
    return true
  }

  async #distance(mine: Float32Array, theirs: Float32Array): Promise<{ readonly norm: number; readonly ownNorm: number }> {
    const { compute } = this.#context
    const between = (from: Float32Array, to: Float32Array) => compute.pass(distancePass, { from, to }, to.byteLength)
    return { norm: await between(mine, theirs), ownNorm: await between(new Float32Array(mine.length), mine) }
  }
}

/**
 * Records the peers that tried to join and could not, and warns once for each peer and reason. The reason comes from the joiner's report
 * (joining/report.ts), or from this peer's own network, which turned it away. Anybody may send a report, so a report changes only its
 * sender's record, and both the records and the warnings are limited.
 *
 * A `Gcra` is a rate limiter, whose `take` returns 0 within the limit.
 */
import { shortId } from '../../observe/format.ts'
import type { PeerId } from '../../ports/network.ts'
import { codesOf } from '../../util/findings/table.ts'
import { Gcra } from '../../util/gcra.ts'
import { decodeJoinReport, MAX_JOIN_REPORT_BYTES } from '../../wire/join-report.ts'
import { JOIN_REPORT_PROTOCOL } from '../../wire/protocol.ts'
import type { PeerContext } from './context.ts'
import { type ObservedCode, observedReason, reportedReason } from './join-reasons.ts'
import { FAILED_JOIN_WARNINGS, MAX_FAILED_JOINS } from './limits.ts'
import type { RemotePeer } from './remote-peers.ts'

interface FailedJoinsOptions extends PeerContext {
  /** Marks a peer as having left. */
  readonly onGone: (remote: RemotePeer) => void
}

interface Attempt {
  readonly name: string | null
  /** The code of the last warning about the peer, which a service that keeps retrying does not cause again. */
  toldCode: string | null
}

export class FailedJoins {
  readonly #options: FailedJoinsOptions
  /** The least recent attempt comes first. */
  readonly #attempts = new Map<PeerId, Attempt>()
  readonly #warnings = new Gcra(FAILED_JOIN_WARNINGS)

  constructor(options: FailedJoinsOptions) {
    this.#options = options
  }

  /** Starts receiving reports and the network's refusals. The returned function stops the latter. */
  watch(): () => void {
    const { network } = this.#options
    network.serve(JOIN_REPORT_PROTOCOL, MAX_JOIN_REPORT_BYTES, async (id, bytes) => this.#receive(id, bytes), { overRelay: true })
    return network.onTurnedAway?.((id, code) => this.observed(id, code)) ?? (() => undefined)
  }

  observed(id: PeerId, code: ObservedCode): void {
    const reason = observedReason(code, id)
    // The identity of a second process belongs to a peer that is still here, whose record must stay as it is.
    if (code === 'same_identity') this.#warn(id, this.#remember(id, null), code, reason)
    else this.#record(id, code, reason, null)
  }

  /** Call when a peer takes part, after which a new failure is worth a new warning. */
  joined(id: PeerId): void {
    this.#attempts.delete(id)
  }

  /** The name in the peer's report, which is only a claim. */
  nameOf(id: PeerId): string | null {
    return this.#attempts.get(id)?.name ?? null
  }

  #receive(id: PeerId, bytes: Uint8Array): Uint8Array {
    const report = decodeJoinReport(bytes)
    if (report === null) this.#options.refuse(id, 'bad_join_report')
    else this.#record(id, report.code, reportedReason(report.code), report.name)
    return Uint8Array.of(0)
  }

  #record(id: PeerId, code: string, reason: string, name: string | null): void {
    const { run, remotes, clock, onGone } = this.#options
    if (remotes.get(id)?.state === 'banned') return
    const attempt = this.#remember(id, name)
    const remote = remotes.hear(id, clock.now())
    remote.joinFailure = { code, reason }
    onGone(remote)
    // The run's creator has warned of such a peer already, with the evidence from its sample report.
    if (run.joined || !codesOf('leave').includes(code)) this.#warn(id, attempt, code, reason)
  }

  #remember(id: PeerId, name: string | null): Attempt {
    const before = this.#attempts.get(id)
    const attempt = { name: name ?? before?.name ?? null, toldCode: before?.toldCode ?? null }
    this.#attempts.delete(id)
    this.#attempts.set(id, attempt)
    if (this.#attempts.size > MAX_FAILED_JOINS) {
      const [oldest] = this.#attempts.keys()
      this.#attempts.delete(oldest!)
      this.#options.remotes.forgetStranger(oldest!)
    }
    return attempt
  }

  #warn(id: PeerId, attempt: Attempt, code: string, reason: string): void {
    const { clock, emit } = this.#options
    if (attempt.toldCode === code || this.#warnings.take(clock.now()) > 0) return
    attempt.toldCode = code
    const who = attempt.name === null ? shortId(id) : `"${attempt.name}" (${shortId(id)})`
    emit({ event: 'warning', code: 'join_failed', message: `Peer ${who} could not join: ${reason}.` })
  }
}

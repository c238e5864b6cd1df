/**
 * Divides the rollout among peers that gossip parameter deltas, so that together they collect about one learner's rollout per iteration.
 * This peer's share is proportional to its speed, but large enough to fill the shortest round (the time between two of its messages) that
 * bandwidth and CPU time allow.
 */

import type { Division } from '../../../ports/learner.ts'
import type { PeerId } from '../../../ports/network.ts'
import { DEFAULT_MIN_PERIOD_MS } from '../../../settings/limits.ts'
import { PACE_FADING } from '../../membership/limits.ts'
import type { RuleContext } from '../rule.ts'
import { DIVISION, MESSAGE } from './limits.ts'
import type { Traffic } from './traffic.ts'

/**
 * Elapsed time, the learner's environment steps, the time that the learner waited for a CPU core, the main thread's CPU time, and the
 * number of messages, counted by `messagesIn`.
 */
type Counters = Record<'ms' | 'steps' | 'queuedMs' | 'cpuMs' | 'messages', number>

export class Divider {
  /** The least time between two rounds. */
  roundMs: number
  readonly #options: RuleContext
  readonly #traffic: Traffic
  #division: Division | null = null
  /**
   * The current divisor of the rollout (`peers`), the number of peers for which it was chosen (`equal`), and the last time at which it
   * matched their speeds.
   */
  #held = { peers: 1, equal: 1, fittedAtMs: 0 }
  /** The counters at their last reading. */
  #read: Counters | null = null
  /** Exponentially decaying sums of the counters' increments. */
  readonly #recent: Counters = { ms: 0, steps: 0, queuedMs: 0, cpuMs: 0, messages: 0 }
  #messages = 0

  constructor(options: RuleContext, traffic: Traffic) {
    this.#traffic = traffic
    this.#options = options
    this.roundMs = options.minPeriodMs
  }

  /**
   * Updates the learner's share of the rollout. Call once per round with the other peers that this peer averages with. Returns the divisor
   * of the rollout, which is the number of peers if all are equally fast.
   */
  divide(others: readonly PeerId[]): number {
    const { remotes, learner, run, isLockStep, onFailure } = this.#options
    if (this.#division === null && others.length === 0) return 1
    this.#messages += others.length === 0 ? 0 : messagesIn(others.length)
    // A simulation in lock step starts all peers' rounds together, so speeds are not measured and count as equal.
    const speed = isLockStep ? 0 : this.#speed()
    const ratios = others.map((id) => {
      // `pace` has the other peer's recent steps and the time that they took, from its heartbeats.
      const { steps = 0, tookMs = 0 } = remotes.get(id)?.pace ?? {}
      const ratio = speed > 0 && tookMs >= DIVISION.timedMs ? steps / tookMs / speed : 1
      return Math.min(DIVISION.speedRatio, Math.max(1 / DIVISION.speedRatio, ratio))
    })
    const [measured, equal] = [ratios.reduce((sum, ratio) => sum + ratio, 1), 1 + others.length]
    const largestDivisor = run.manifest.averaging.shrink ?? DIVISION.mostPeers
    const peers = Math.min(largestDivisor, this.#steady(isNear(measured, equal) ? equal : measured, equal))
    this.roundMs = others.length === 0 ? this.#options.minPeriodMs : this.#roundMs(others.length)
    const [last, leastSteps] = [this.#division, DIVISION.tolerance * speed * this.roundMs]
    if (last?.peers === peers && isNear(last.leastSteps, leastSteps)) return last.peers
    // `leastSteps` steps fill the shortest round. `shortens` allows the learner to lower its `n_steps`.
    this.#division = { peers, leastSteps, shortens: run.manifest.averaging.shortens === true }
    learner.setDivision(this.#division).catch(onFailure)
    return peers
  }

  /**
   * Applies hysteresis to the `wanted` divisor. A change in the number of peers (`equal`) takes effect immediately, and a change in their
   * speeds only after DIVISION.steadyMs.
   */
  #steady(wanted: number, equal: number): number {
    const nowMs = this.#options.clock.now()
    const held = this.#held
    if (wanted === equal ? held.peers === wanted : isNear(held.peers, wanted)) this.#held = { ...held, equal, fittedAtMs: nowMs }
    else if (held.equal !== equal || nowMs - held.fittedAtMs >= DIVISION.steadyMs) this.#held = { peers: wanted, equal, fittedAtMs: nowMs }
    return this.#held.peers
  }

  /**
   * The shortest round that bandwidth and CPU time allow. A `minPeriodMs` that the user has changed replaces the CPU limit. Its default
   * value is ignored, because that is meant for sending whole models.
   */
  #roundMs(others: number): number {
    const { minPeriodMs, run } = this.#options
    const leastMs = minPeriodMs === DEFAULT_MIN_PERIOD_MS ? messagesMs(others, run.parameterCount, this.#recent) : minPeriodMs
    return Math.max(this.#traffic.leastRoundMs, leastMs)
  }

  /** Reads the counters. Returns this peer's steps per millisecond, or 0 until they are known. */
  #speed(): number {
    const { clock, learner } = this.#options
    const { steps, queuedMs = 0, holding: isPaused } = learner.progress()
    const [now, recent] = [{ ms: clock.now(), steps, queuedMs, cpuMs: clock.cpuMs?.() ?? 0, messages: this.#messages }, this.#recent]
    // A pause, such as the wait for other peers before the first step, says nothing about the speed.
    if (this.#read === null || isPaused) this.#read = now
    if (now.ms - this.#read.ms >= DIVISION.sampleMs) {
      for (const name of Object.keys(now) as (keyof Counters)[])
        recent[name] = PACE_FADING * recent[name] + Math.max(0, now[name] - this.#read[name])
      this.#read = now
    }
    return recent.steps / Math.max(1, recent.ms)
  }
}

/** The messages of a round. Each received one bears a part of the cost of sending, which is too much for a single one to bear. */
function messagesIn(others: number): number {
  return Math.max(2, others)
}

/** The shortest round for which the messages with the `others` take at most MESSAGE.cpuShare of the CPU time. */
export function messagesMs(others: number, parameterCount: number, measured?: Omit<Counters, 'steps'>): number {
  const usualMs = Math.max(MESSAGE.usualMs, parameterCount / MESSAGE.valuesPerMs)
  if (!measured?.cpuMs) return (others * usualMs) / MESSAGE.cpuShare
  const eachMs = Math.min(usualMs * MESSAGE.believed, Math.max(usualMs / MESSAGE.believed, measured.cpuMs / measured.messages))
  return (messagesIn(others) * eachMs) / MESSAGE.cpuShare / Math.max(MESSAGE.leastCore, 1 - measured.queuedMs / measured.ms)
}

/** The shortest round that `messagesMs` gives a peer with any measurements. */
export function leastMessagesMs(others: number, parameterCount: number): number {
  return messagesMs(others, parameterCount) / MESSAGE.believed
}

function isNear(a: number, b: number): boolean {
  return Math.max(a, b) <= DIVISION.tolerance * Math.min(a, b)
}

/** Tells a gossip peer's learner its part of one learner's rollout, from the peers' speeds and from what the link allows. */

import type { Division } from '../../../ports/learner.ts'
import type { PeerId } from '../../../ports/network.ts'
import { DEFAULT_MIN_PERIOD_MS } from '../../../settings/limits.ts'
import { PACE_FADING } from '../../membership/limits.ts'
import type { RuleContext } from '../rule.ts'
import { DIVISION, MESSAGE } from './limits.ts'
import type { Traffic } from './traffic.ts'

/** The time, the learner's steps and its waiting for a core, and the main thread's CPU time and messages. */
type Counters = Record<'ms' | 'steps' | 'queuedMs' | 'cpuMs' | 'messages', number>

export class Divider {
  /** The least time between two rounds. */
  roundMs: number
  readonly #options: RuleContext
  readonly #traffic: Traffic
  #division: Division | null = null
  /** The division in force, the number of peers for which it was made, and when it last fitted their speeds. */
  #held = { peers: 1, equal: 1, fittedAtMs: 0 }
  /** The counters when they were last read, and their fading increases. */
  #read: Counters | null = null
  readonly #recent: Counters = { ms: 0, steps: 0, queuedMs: 0, cpuMs: 0, messages: 0 }
  #messages = 0

  constructor(options: RuleContext, traffic: Traffic) {
    this.#traffic = traffic
    this.#options = options
    this.roundMs = options.minPeriodMs
  }

  /** Call in each round, with the peers that are being averaged. Returns `Division.peers`. */
  divide(others: readonly PeerId[]): number {
    const { authors, learner, run, driven, onFailure } = this.#options
    if (this.#division === null && others.length === 0) return 1
    this.#messages += others.length
    const speed = driven ? 0 : this.#speed()
    const ratios = others.map((id) => {
      const { steps = 0, tookMs = 0 } = authors.get(id)?.pace ?? {}
      const ratio = speed > 0 && tookMs >= DIVISION.timedMs ? steps / tookMs / speed : 1
      return Math.min(DIVISION.speedRatio, Math.max(1 / DIVISION.speedRatio, ratio))
    })
    const [measured, equal] = [ratios.reduce((sum, ratio) => sum + ratio, 1), 1 + others.length]
    const peers = Math.min(
      run.manifest.averaging.shrink ?? DIVISION.mostPeers,
      this.#steady(isNear(measured, equal) ? equal : measured, equal),
    )
    this.roundMs = others.length === 0 ? this.#options.minPeriodMs : this.#roundMs(others.length)
    const [last, leastSteps] = [this.#division, DIVISION.tolerance * speed * this.roundMs]
    if (last?.peers === peers && isNear(last.leastSteps, leastSteps)) return last.peers
    this.#division = { peers, leastSteps, shortens: run.rule.shortens }
    learner.setDivision(this.#division).catch(onFailure)
    return peers
  }

  /** The division follows the number of peers (`equal`) at once, and their speeds only when those have differed for a while. */
  #steady(wanted: number, equal: number): number {
    const nowMs = this.#options.clock.now()
    const held = this.#held
    if (wanted === equal ? held.peers === wanted : isNear(held.peers, wanted)) this.#held = { ...held, equal, fittedAtMs: nowMs }
    else if (held.equal !== equal || nowMs - held.fittedAtMs >= DIVISION.steadyMs) this.#held = { peers: wanted, equal, fittedAtMs: nowMs }
    return this.#held.peers
  }

  /** The default of `minPeriodMs` is meant for whole snapshots. Another value takes the place of the limit on messages. */
  #roundMs(others: number): number {
    const { minPeriodMs, run } = this.#options
    const leastMs = minPeriodMs === DEFAULT_MIN_PERIOD_MS ? messagesMs(others, run.parameterCount, this.#recent) : minPeriodMs
    return Math.max(this.#traffic.leastRoundMs, leastMs)
  }

  /** Reads the counters. Returns this peer's steps per millisecond, or 0 until they are known. */
  #speed(): number {
    const { clock, learner } = this.#options
    const { steps, queuedMs = 0, holding } = learner.progress()
    const [now, recent] = [{ ms: clock.now(), steps, queuedMs, cpuMs: clock.cpuMs?.() ?? 0, messages: this.#messages }, this.#recent]
    // A pause, such as the wait for other peers before the first step, says nothing about the speed.
    if (this.#read === null || holding) this.#read = now
    if (now.ms - this.#read.ms >= DIVISION.sampleMs) {
      for (const name of Object.keys(now) as (keyof Counters)[])
        recent[name] = PACE_FADING * recent[name] + Math.max(0, now[name] - this.#read[name])
      this.#read = now
    }
    return recent.steps / Math.max(1, recent.ms)
  }
}

/** The shortest round in which the messages of all `others` keep to their share of the CPU time. */
export function messagesMs(others: number, parameterCount: number, measured?: Omit<Counters, 'steps'>): number {
  const usualMs = Math.max(MESSAGE.usualMs, parameterCount / MESSAGE.valuesPerMs)
  if (!measured?.cpuMs) return (others * usualMs) / MESSAGE.cpuShare
  const eachMs = Math.min(usualMs * MESSAGE.believed, Math.max(usualMs / MESSAGE.believed, measured.cpuMs / measured.messages))
  return (others * eachMs) / MESSAGE.cpuShare / Math.max(MESSAGE.leastCore, 1 - measured.queuedMs / measured.ms)
}

function isNear(a: number, b: number): boolean {
  return Math.max(a, b) <= DIVISION.tolerance * Math.min(a, b)
}

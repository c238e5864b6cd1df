/**
 * A clock that leaves out the time in which this process was stalled (suspended, asleep, or with a blocked event loop). Messages from other
 * peers wait unread during a stall, so deadlines that expired then would be blamed on those peers unfairly. `now` therefore advances by at
 * most STALL_MS between two ticks of the event loop, and timers follow `now`. In a healthy process, durations equal those of the system
 * clock. [Lifeguard, arXiv 1707.00788]
 */
import { monitorEventLoopDelay } from 'node:perf_hooks'
import type { Clock } from '../../ports/clock.ts'
import { sleepOn } from '../../util/abort.ts'
import { systemClock } from '../../util/system-clock.ts'
import { LAG_RESOLUTION_MS, STALL_MS, STALL_TICK_MS } from './limits.ts'

export interface PatientClock extends Clock {
  /** The total milliseconds that were left out as stalls. */
  stalledMs(): number
  /** 99th percentile of the event loop's delay in milliseconds. */
  lagMs(): number
  stop(): void
}

/** `real` is the underlying clock. `everyTick` must call its argument about every STALL_TICK_MS while the event loop runs. */
export function patientClock(real: Clock = systemClock, everyTick: (tick: () => void) => () => void = ticking): PatientClock {
  let countedMs = real.now()
  let tickedAtMs = countedMs
  /**
   * The most milliseconds that count between two ticks. `stop` lifts this limit, because without ticks a remaining timer would never fire.
   */
  let mostMs = STALL_MS
  const counted = (realMs: number) => countedMs + Math.min(realMs - tickedAtMs, mostMs)
  const now = () => counted(real.now())
  const stopTicking = everyTick(() => {
    const realMs = real.now()
    countedMs = counted(realMs)
    tickedAtMs = realMs
  })
  const after = (ms: number, run: () => void) => {
    const endMs = now() + ms
    let cancel = () => {}
    const arm = (leftMs: number) => {
      cancel = real.after(leftMs, () => {
        const stillMs = endMs - now()
        // Timers sometimes fire slightly early.
        if (stillMs > 1) arm(stillMs)
        else run()
      })
    }
    arm(ms)
    return () => cancel()
  }
  const delays = monitorEventLoopDelay({ resolution: LAG_RESOLUTION_MS })
  delays.enable()
  return {
    now,
    unixSeconds: real.unixSeconds,
    cpuMs: () => real.cpuMs?.() ?? null,
    after,
    sleep: sleepOn(after),
    // Both clocks started at the same value. Read the real clock only once, so that time passing between two readings cannot make the
    // result go down.
    stalledMs: () => {
      const realMs = real.now()
      return Math.max(0, Math.round(realMs - counted(realMs)))
    },
    lagMs: () => Math.round(Math.max(0, delays.percentile(99) / 1e6 - LAG_RESOLUTION_MS) * 10) / 10,
    stop() {
      stopTicking()
      mostMs = Number.POSITIVE_INFINITY
      delays.disable()
    },
  }
}

function ticking(tick: () => void): () => void {
  const timer = setInterval(tick, STALL_TICK_MS)
  timer.unref()
  return () => clearInterval(timer)
}

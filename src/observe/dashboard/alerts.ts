/** The warnings and errors that the dashboard shows above everything else, for as long as they are true. The log keeps all of them. */

import type { PeerEvent, PeerStatus } from '../events.ts'
import { STANDING_WARNINGS } from '../standing-warnings.ts'

export interface Alert {
  readonly code: string
  readonly message: string
}

/** A warning whose end nothing reports is shown for this long after it was given. */
const RECENT_SECONDS = 60

/** More alerts would push the run out of view. */
const MAX_ALERTS = 5

/** The warnings whose cause the status shows. */
const HOLDS: Readonly<Record<string, (status: PeerStatus) => boolean>> = {
  alone: ({ peers }) => !peers.some(({ state, observing }) => state === 'alive' && !observing),
  relayed_only: ({ relayedOnly }) => relayedOnly,
}

export class Alerts {
  readonly #byCode = new Map<string, Alert & { readonly untilSeconds: number }>()

  take(event: PeerEvent, seconds: number): void {
    const name = event.event === 'warning' ? event.code : event.event
    for (const code of this.#byCode.keys()) if (STANDING_WARNINGS[code]?.endsWith === name) this.#byCode.delete(code)
    if (event.event !== 'warning' && event.event !== 'error') return
    const { code, message } = event
    const lasts = event.event === 'error' || Object.hasOwn(STANDING_WARNINGS, code) || Object.hasOwn(HOLDS, code)
    this.#byCode.delete(code)
    this.#byCode.set(code, { code, message, untilSeconds: lasts ? Number.POSITIVE_INFINITY : seconds + RECENT_SECONDS })
  }

  /** Those that hold now. The lasting ones come last, and are never left out for recent ones. */
  standing(status: PeerStatus, seconds: number): Alert[] {
    for (const { code, untilSeconds } of this.#byCode.values())
      if (seconds > untilSeconds || (Object.hasOwn(HOLDS, code) && !HOLDS[code]!(status))) this.#byCode.delete(code)
    const newest = [...this.#byCode.values()].sort((a, b) => Math.sign(a.untilSeconds - b.untilSeconds) || 0).slice(-MAX_ALERTS)
    return newest.map(({ code, message }) => ({ code, message }))
  }
}

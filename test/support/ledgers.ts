/** Small ledgers for tests. */
import type { Entry, Heartbeat } from '../../src/ports/ledger.ts'

/** The entry that one heartbeat gives. */
export function beating(steps: number, more: Partial<Heartbeat> = {}): Partial<Entry> {
  return { steps, heartbeat: { incarnation: 1, clockMs: 0, state: 'running', stepsPerSecond: null, returnMean: 1, ...more } }
}

/** The ledger of a mock peer that follows no budget. */
export const IDLE_LEDGER = { end: async () => undefined, terms: { follow: () => () => undefined } }

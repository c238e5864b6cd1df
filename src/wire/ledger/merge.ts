/**
 * Merges copies of a run's ledger, whether they come from messages, data folders or hosts. The merge is commutative, associative and
 * idempotent, so all copies agree once they have met, in any order. Counts take their maximum, and of any other value the later one wins.
 */
import {
  ENTRY_STATES,
  type Entries,
  type Entry,
  type Heartbeat,
  type HeldLedger,
  type Ledger,
  type Report,
  type Terms,
} from '../../ports/ledger.ts'
import type { PeerId } from '../../ports/network.ts'
import { sortedJson } from '../../util/sorted-json.ts'

export const NO_ENTRY: Entry = { steps: 0, seconds: 0, runSeconds: 0, aloneStepsPerSecond: 0, name: null, heartbeat: null, report: null }

const NO_ENTRIES: Entries = { byPeer: {}, summed: { peers: 0, steps: 0, mostSteps: 0 } }

export const EMPTY_LEDGER: Ledger = { terms: null, trusted: NO_ENTRIES, guests: NO_ENTRIES }

/** A ledger with only these entries. */
export function ledgerOf(side: 'trusted' | 'guests', entries: Readonly<Record<PeerId, Partial<Entry>>>): Ledger {
  const byPeer = Object.fromEntries(Object.entries(entries).map(([id, entry]) => [id, { ...NO_ENTRY, ...entry }]))
  return { ...EMPTY_LEDGER, [side]: { ...NO_ENTRIES, byPeer } }
}

export function merged(a: Ledger, b: Ledger): Ledger {
  return { terms: mergedTerms(a.terms, b.terms), trusted: mergedEntries(a.trusted, b.trusted), guests: mergedEntries(a.guests, b.guests) }
}

/** A peer counts as heard if any holder hears it. */
export function mergedHeld(copies: readonly HeldLedger[]): HeldLedger {
  return {
    ledger: copies.map(({ ledger }) => ledger).reduce(merged, EMPTY_LEDGER),
    heard: [...new Set(copies.flatMap(({ heard }) => heard))],
  }
}

/** The terms of the creator's later start win. Of one start, those that record the run's end win. */
export function mergedTerms(a: Terms | null, b: Terms | null): Terms | null {
  return later(a, b, ({ incarnation, ended }) => [incarnation, Number(ended !== null)])
}

export function mergedEntries(a: Entries, b: Entries): Entries {
  const byPeer = { ...a.byPeer }
  for (const [id, entry] of Object.entries(b.byPeer)) byPeer[id] = mergedEntry(byPeer[id], entry)
  return { byPeer, summed: later(a.summed, b.summed, ({ mostSteps, steps }) => [mostSteps, steps]) }
}

/** Returns `b` itself if `a` adds nothing to it, so that simulated peers share their entries. */
export function mergedEntry(a: Entry | undefined, b: Entry): Entry {
  if (a === undefined) return b
  const bySending = ({ incarnation, clockMs }: Heartbeat | Report) => [incarnation, clockMs]
  const entry: Entry = {
    steps: Math.max(a.steps, b.steps),
    seconds: Math.max(a.seconds, b.seconds),
    runSeconds: Math.max(a.runSeconds, b.runSeconds),
    aloneStepsPerSecond: Math.max(a.aloneStepsPerSecond, b.aloneStepsPerSecond),
    name: later(a.name, b.name, ({ incarnation }) => [incarnation]),
    heartbeat: later(a.heartbeat, b.heartbeat, (one) => [...bySending(one), ENTRY_STATES.indexOf(one.state)]),
    report: later(a.report, b.report, (one) => [...bySending(one), Number(!one.isTraining)]),
  }
  return (Object.keys(entry) as (keyof Entry)[]).every((field) => entry[field] === b[field]) ? b : entry
}

/** The value with the higher `order`, compared number by number. A tie is decided by the values' text, so that every peer decides alike. */
function later<Value extends object | null>(a: Value, b: Value, order: (value: NonNullable<Value>) => readonly number[]): Value {
  if (a === b || a === null || b === null) return b ?? a
  const [ofA, ofB] = [order(a), order(b)]
  const at = ofA.findIndex((number, i) => number !== ofB[i])
  return (at === -1 ? sortedJson(a) > sortedJson(b) : ofA[at]! > ofB[at]!) ? a : b
}

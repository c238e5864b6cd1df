/** Gives a line of a run's record that an earlier release wrote today's form. Only the decoded value changes, never the file. */
import type { RecordLine } from './record-line.ts'

/** Earlier releases recorded these events, which no view shows. */
const DROPPED_EVENTS: readonly string[] = ['awake', 'cloned']

/** What a status did not say about another peer in the first releases. */
const PEER_DEFAULTS = { trusted: false, stepsPerSecond: null, paused: false, mixedBytes: 0 }

/** Returns null for a line that today's record does without. */
export function upgradeRecordLine(line: RecordLine): RecordLine | null {
  if (line.kind === 'event') return DROPPED_EVENTS.includes(line.event.event) ? null : line
  if (line.kind !== 'standing') return line
  // Common rounds were a way of parameter averaging, with figures of their own in `rounds`.
  const { rounds: _, way = 'rounds', ...status } = line.status
  const peers = status.peers.map((peer) => ({ ...PEER_DEFAULTS, ...peer }))
  return { ...line, status: { ...status, way: way === 'rounds' ? 'averaging' : way, peers } }
}

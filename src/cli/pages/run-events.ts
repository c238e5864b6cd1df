/**
 * The events of a whole run for `grapevine dashboard`, from the records of its peers and from what their hosts say. A peer that is killed
 * records nothing, so its end comes from its host, or from the start that follows. These are pure functions.
 */
import { type PeerRecord, secondsOn } from '../../daemon/host-records.ts'
import type { PeerEvent } from '../../observe/events.ts'
import { count, plural } from '../../observe/format.ts'
import type { Recorded, RunRecord } from '../../observe/reports/run-record.ts'
import type { HostRow } from '../../ports/hosts.ts'

export interface RunEvent extends Recorded {
  /** Stays the same when the records are read again. */
  readonly key: string
}

/** The events, oldest first, on the time axis of `shown`. `own` is the record of the folder's peer. */
export function eventsOfRun(
  own: RunRecord,
  hosts: readonly PeerRecord[],
  rows: readonly HostRow[],
  shown: Pick<PeerRecord, 'record' | 'clockAheadSeconds'>,
): RunEvent[] {
  const placed = (from: PeerRecord, events: readonly Recorded[]) =>
    events.map(({ seconds, event }) => ({
      key: `${from.id} ${isFailure(event) ? from.record.lives.length : seconds} ${JSON.stringify(event)}`,
      seconds: secondsOn(shown, from, seconds),
      event,
    }))
  const launcher = { id: own.run?.peer ?? '', name: undefined, record: own, clockAheadSeconds: 0 }
  // The launcher's departure does not end a run on hosts.
  const outcomes = own.outcomes.filter(({ event }) => event.event === 'solved' || (event.event === 'stopped' && rows.length === 0))
  // A host's own record says when its peers came and left. The other peers' records would only repeat that.
  const isKnown = (id: string) => id === launcher.id || hosts.some((host) => host.id === id)
  const ofOthers = ({ swarm }: RunRecord) => swarm.filter(({ event }) => event.event === 'peer' && !isKnown(event.id))
  const unrecorded = rows.filter(({ id, state }) => state === 'failed' && !hosts.some((host) => host.id === id))
  const all = [
    ...placed(launcher, [...ofOthers(own), ...own.trouble, ...outcomes, ...unrecorded.map((row) => failureOf(row, own.seconds))]),
    ...hosts.flatMap((host) => placed(host, [...ofOthers(host.record), ...ofHost(host, rows)])),
  ]
  return withoutRepeats(all.sort((a, b) => a.seconds - b.seconds))
}

function ofHost({ id, name = id, record }: PeerRecord, rows: readonly HostRow[]): Recorded[] {
  const told = (seconds: number, state: 'running' | 'stopped', text: string): Recorded => ({
    seconds,
    event: { event: 'host', host: name, state, peers: [id], message: `Peer ${name} ${text}.` },
  })
  const stops = record.outcomes.flatMap(({ seconds, event }) => (event.event === 'stopped' ? { seconds, ...event } : []))
  const starts = record.lives.map(({ seconds, steps }, i) => {
    if (i === 0) return told(seconds, 'running', 'started')
    const hadStopped = stops.some((stop) => stop.seconds > record.lives[i - 1]!.seconds && stop.seconds <= seconds)
    return told(
      seconds,
      'running',
      `started again from its step ${count(steps)}${hadStopped ? '' : ', after it had ended without warning'}`,
    )
  })
  return [
    ...stops.map(({ seconds, steps, reason }) => told(seconds, 'stopped', `stopped after ${plural(steps, 'step')} (${reason})`)),
    ...starts,
    ...record.trouble.map(({ seconds, event }) => ({
      seconds,
      event: 'message' in event ? { ...event, message: `Peer ${name}: ${event.message}` } : event,
    })),
    ...rows.filter((row) => row.id === id && row.state === 'failed').map((row) => failureOf(row, record.seconds)),
  ]
}

function failureOf({ name, cause = 'the cause is unknown' }: HostRow, seconds: number): Recorded {
  return { seconds, event: { event: 'warning', code: 'host_failed', message: `Peer ${name} failed: ${cause}` } }
}

function isFailure(event: PeerEvent): boolean {
  return event.event === 'warning' && event.code === 'host_failed'
}

/** Each peer records that another one came or left. Only the first of them is kept. */
function withoutRepeats(events: readonly RunEvent[]): RunEvent[] {
  const states = new Map<string, string>()
  return events.filter(({ event }) => {
    if (event.event !== 'peer') return true
    if (event.state === 'connecting' || states.get(event.id) === event.state) return false
    states.set(event.id, event.state)
    return true
  })
}

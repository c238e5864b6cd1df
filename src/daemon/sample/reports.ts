/**
 * Gossips what each peer found when it played the run's sample, so that a difference is also named where the run was started. A report
 * is its publisher's claim. It causes at most one warning there, names its publisher in the summary, and ends no other peer.
 */

import { differenceText } from '../../envs/rehearsal/sample/compare.ts'
import type { RunSample } from '../../envs/rehearsal/sample/format.ts'
import { SUMS } from '../../envs/rehearsal/sample/sums.ts'
import { foundText } from '../../envs/rehearsal/sample/texts.ts'
import type { Found } from '../../envs/rehearsal/sample/trials.ts'
import { plural } from '../../observe/format.ts'
import type { PeerId, Verdict } from '../../ports/network.ts'
import { within } from '../../util/deadline.ts'
import { Gcra } from '../../util/gcra.ts'
import { credentialTopic, sampleReportProtocol, sampleTopic } from '../../wire/protocol.ts'
import { decodeSampleReport, encodeSampleReport, MAX_SAMPLE_REPORT_BYTES, type SampleReport } from '../../wire/sample-report.ts'
import type { Running } from '../running.ts'
import { FAREWELL_MS, PAUSES_MS, PLAIN_REPORTS, REPORT_RATE, REPORTERS_MAX, TRANSFER_MS } from './limits.ts'
import type { Neighbours } from './neighbours.ts'

type Context = Pick<Running, 'peer' | 'ports'>

export function reportOf(sample: RunSample, found: Found | 'same' | 'unplayable', files: number): SampleReport {
  if (typeof found === 'string') return { played: found === 'same', files }
  if ('sum' in found) return { played: true, sum: SUMS.indexOf(found.sum), files }
  const { episode, step, element, actual } = found
  const field = Object.keys(sample.episodes[episode]!.frames[step]!).indexOf(found.field)
  return { played: true, difference: { episode, step, field, element, actual }, files }
}

/** The clauses that say how the publisher of `report` differs. A place that `sample` does not have is left out. */
export function reportedClauses(sample: RunSample | null, { difference, sum = -1, files, uncopied }: SampleReport): string[] {
  if (uncopied) return ['a folder that it lists was too large to be copied']
  const ofFiles = files === 0 ? [] : [`the folders that it lists differ in ${plural(files, 'file')}`]
  if (sample === null) return ofFiles
  if (SUMS[sum] !== undefined) return [foundText({ sum: SUMS[sum] }, sample, 'there', 'where the run was created'), ...ofFiles]
  if (difference === undefined) return ofFiles
  const [field, values] = Object.entries(sample.episodes[difference.episode]?.frames[difference.step] ?? {})[difference.field] ?? []
  const expected = difference.element === null ? values?.length : values?.[difference.element]
  if (field === undefined || typeof expected !== 'number') return ofFiles
  const clause = differenceText({ ...difference, field, expected }, sample, 'there', 'where the run was created')
  return [`with the same seed and actions, ${clause}`, ...ofFiles]
}

function differs({ difference, sum, files, uncopied }: SampleReport): boolean {
  return difference !== undefined || sum !== undefined || files > 0 || uncopied === true
}

/** Gossip reaches guests too, so it lacks the value that differs. */
function gossiped(report: SampleReport): Uint8Array {
  const { difference } = report
  return encodeSampleReport(difference === undefined ? report : { ...report, difference: { ...difference, actual: undefined } })
}

/** Sends a report with a difference to the neighbours, and then gossips it once. Never rejects, and ends within FAREWELL_MS. */
export async function tellDifference(neighbours: Neighbours, report: SampleReport, signal: AbortSignal): Promise<void> {
  const { run, ports, credential } = neighbours
  const options = { maxResponseBytes: 0, timeoutMs: TRANSFER_MS, signal }
  const tell = async (peer: PeerId) => {
    const bytes = (await neighbours.greet(peer, signal)) ? encodeSampleReport(report) : gossiped(report)
    await ports.network.request(peer, sampleReportProtocol(run), bytes, options)
  }
  const tellAll = async () => {
    await neighbours.reach(signal)
    await Promise.allSettled(neighbours.connected().map(tell))
    // A creator that is no neighbour learns this peer's name from the credential.
    await ports.network.publish(credentialTopic(run), credential)
    await ports.network.publish(sampleTopic(run), gossiped(report))
  }
  await within(ports.clock, FAREWELL_MS, Promise.allSettled([tellAll()]))
}

/** Publishes the report of a peer that takes part, and repeats it. Rejects when `signal` aborts. `onSent` is called after each time. */
export async function publishReport(neighbours: Neighbours, report: SampleReport, signal: AbortSignal, onSent: () => void): Promise<void> {
  const { network, clock } = neighbours.ports
  if (differs(report)) await tellDifference(neighbours, report, signal)
  for (let sent = 0; differs(report) || sent < PLAIN_REPORTS; sent++) {
    await network.publish(sampleTopic(neighbours.run), gossiped(report))
    onSent()
    await clock.sleep(Math.min(PAUSES_MS.last, PAUSES_MS.first * 2 ** sent), signal)
  }
}

/** Passes on other peers' reports, and keeps the newest of each. `onDiffers` is called with the first of a peer that has a difference. */
export function hearReports(
  { peer, ports: { network, clock } }: Context,
  onDiffers: (publisher: PeerId, report: SampleReport) => void,
): ReadonlyMap<PeerId, SampleReport> {
  const reports = new Map<PeerId, SampleReport>()
  const accused = new Set<PeerId>()
  const rate = new Gcra(REPORT_RATE)
  const hear = (publisher: PeerId, bytes: Uint8Array): Verdict => {
    const report = decodeSampleReport(bytes)
    if (report === null) return 'reject'
    // Guests cannot crowd out the reports of trusted peers.
    if (!peer.trusted.has(publisher) && (rate.take(clock.now()) > 0 || (reports.size >= REPORTERS_MAX && !reports.has(publisher))))
      return 'ignore'
    reports.set(publisher, report)
    if (differs(report) && !accused.has(publisher)) {
      accused.add(publisher)
      onDiffers(publisher, report)
    }
    return 'accept'
  }
  network.subscribe(sampleTopic(peer.run.id), MAX_SAMPLE_REPORT_BYTES, hear)
  network.serve(sampleReportProtocol(peer.run.id), MAX_SAMPLE_REPORT_BYTES, async (sender, bytes) => {
    hear(sender, bytes)
    return new Uint8Array()
  })
  return reports
}

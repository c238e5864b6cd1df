/**
 * Describes a run from its ledger. `status`, `runs`, `peers`, the dashboard, reports, metrics and the summary all show this one
 * description, so they agree with each other and between peers. These are pure functions.
 */
import type { HostRow } from '../ports/hosts.ts'
import type { Entry, HeldLedger, Ledger, PeerDescription, RunDescription, Span } from '../ports/ledger.ts'
import { wordedWarnings } from './standing-warnings.ts'

/** The most peers that a description lists. Its totals also count the others, which are guests and peers that have left. */
const MAX_DESCRIBED_PEERS = 256

/** Peers that have not compared their clocks yet may place their spans this many seconds apart. */
const CLOCK_SLACK_SECONDS = 1

const STATES_ON_HOST: Readonly<Partial<Record<HostRow['state'], PeerDescription['state']>>> = {
  running: 'running',
  stopped: 'finished',
  failed: 'failed',
  frozen: 'frozen',
}

/** The entry with the time that its peer has trained since its last report, which the clock in its heartbeats shows. */
export function timedNow(entry: Entry): Entry {
  const { heartbeat, report } = entry
  // A peer that has left trained until then, if its last report was lost.
  if (!report?.isTraining || heartbeat?.incarnation !== report.incarnation || heartbeat.state === 'paused') return entry
  const since = Math.max(0, heartbeat.clockMs - report.clockMs) / 1_000
  const secondsLeft = report.secondsLeft && Math.max(0, report.secondsLeft - since)
  const spans = report.spans.map(([start, length], i): Span => [start, i === report.spans.length - 1 ? length + since : length])
  const timed = { ...report, clockMs: Math.max(heartbeat.clockMs, report.clockMs), secondsLeft, spans }
  return { ...entry, seconds: entry.seconds + since, runSeconds: entry.runSeconds + since, report: timed }
}

/** A peer's description, with what the run's figures need from its entry. */
type Row = PeerDescription & { readonly entry?: Entry }

/** `launched` has what their hosts say about the peers of `--hosts`. A host's `frozen` or `failed` comes before heartbeats are overdue. */
export function describeRun({ ledger, heard }: HeldLedger, launched: readonly HostRow[] = []): RunDescription {
  const { terms, trusted, guests } = ledger
  const all = rowsOf(ledger, new Set(heard), launched)
  const rows = all.filter(({ id, steps, state, entry }) => {
    const isPresent = (state === 'running' || state === 'paused') && entry?.heartbeat?.state !== 'observing'
    return steps > 0 || isPresent || id === null || launched.some((row) => row.id === id)
  })
  const running = rows.filter(({ state }) => state === 'running')
  const sumOf = (some: readonly Row[], of: (row: Row) => number) => some.reduce((sum, row) => sum + of(row), 0)
  const most = (some: readonly Row[], of: (entry: Entry) => number) =>
    some.reduce((top, { entry }) => Math.max(top, entry ? of(entry) : 0), 0)
  const ofTrusted = all.filter((row) => row.trusted)
  // Both are lower bounds. The peers' counts miss what peers did out of each other's hearing, and the spans miss the oldest ones.
  const counted = most(all, ({ runSeconds, seconds: own }) => Math.max(runSeconds, own))
  const spanned = coveredSeconds(all.flatMap(({ entry }) => entry?.report?.spans ?? []))
  const seconds = Math.round(1_000 * Math.max(counted, spanned - CLOCK_SLACK_SECONDS)) / 1_000
  const trustedSteps = sumOf(ofTrusted, ({ steps }) => steps) + trusted.summed.steps
  const peerCount = rows.filter(({ steps }) => steps > 0).length + trusted.summed.peers + guests.summed.peers
  const measuredAlone = most(ofTrusted, (entry) => Math.max(entry.aloneStepsPerSecond, entry.report?.fastestStepsPerSecond ?? 0))
  // No peer is slower alone than it has been over the run. So the gain, which divides by this speed, cannot exceed the number of peers.
  const shownAlone = most(rows, (entry) => entry.steps / (entry.report !== null && entry.seconds > 0 ? entry.seconds : seconds))
  const speeds = running.flatMap(({ stepsPerSecond }) => stepsPerSecond ?? [])
  return {
    steps: sumOf(rows, ({ steps }) => steps) + trusted.summed.steps + guests.summed.steps,
    trustedSteps,
    seconds,
    stepsPerSecond: speeds.length === 0 ? null : Number(speeds.reduce((sum, speed) => sum + speed).toFixed(1)),
    secondsLeft: secondsLeftOf(
      terms,
      trustedSteps,
      running.filter((row) => row.trusted),
    ),
    returnMean: meanOf(rows, 'returnMean'),
    successRate: meanOf(rows, 'successRate'),
    aloneStepsPerSecond: peerCount > 1 && measuredAlone > 0 && seconds > 0 ? Math.max(measuredAlone, shownAlone) : null,
    budget: terms?.budget ?? null,
    ended: terms?.ended ?? null,
    peerCount,
    peers: inOrder(rows)
      .slice(0, MAX_DESCRIBED_PEERS)
      .map(({ entry: _, ...peer }) => peer),
  }
}

/** The time that at least one of `spans` covers. */
function coveredSeconds(spans: readonly Span[]): number {
  let [covered, reached] = [0, Number.NEGATIVE_INFINITY]
  for (const [start, length] of [...spans].sort(([a, lengthOfA], [b, lengthOfB]) => a - b || lengthOfA - lengthOfB)) {
    covered += Math.max(0, start + length - Math.max(start, reached))
    reached = Math.max(reached, start + length)
  }
  return covered
}

function rowsOf({ trusted, guests }: Ledger, heard: ReadonlySet<string>, launched: readonly HostRow[]): Row[] {
  const onHost = new Map(launched.map((row) => [row.id, row]))
  const ids = new Set([...Object.keys(trusted.byPeer), ...Object.keys(guests.byPeer), ...launched.flatMap(({ id }) => id ?? [])])
  const joined = [...ids].map((id): Row => {
    const [host, known, claimed] = [onHost.get(id), trusted.byPeer[id], guests.byPeer[id]]
    // A trusted peer is filed as a guest until its proof arrives, so its newest heartbeat or report may be on that side.
    const entry = known && claimed ? newerOf(known, claimed) : (known ?? claimed)
    const timed = entry && timedNow({ ...entry, steps: Math.max(entry.steps, host?.steps ?? 0) })
    const { heartbeat = null, report = null, name = null, steps = host?.steps ?? 0 } = timed ?? {}
    const state = stateOf(heartbeat?.state, heard.has(id), host?.state)
    return {
      ...{ id, name: host?.name ?? name?.text ?? null, trusted: known !== undefined || host !== undefined, state, steps },
      seconds: report && Math.round(10 * timed!.seconds) / 10,
      stepsPerSecond: state === 'running' ? (heartbeat?.stepsPerSecond ?? null) : null,
      returnMean: heartbeat?.returnMean ?? host?.returnMean ?? null,
      successRate: report?.successRate ?? null,
      savedSteps: report?.savedSteps ?? null,
      warnings: wordedWarnings(report?.warnings ?? []),
      ...(timed && { entry: timed }),
    }
  })
  const unknown = { seconds: null, stepsPerSecond: null, returnMean: null, successRate: null, savedSteps: null, warnings: [] }
  // A peer that is still starting may be heard before its host reports its id.
  const waiting = launched.filter(({ id, name }) => id === null && !joined.some((row) => row.name === name && heard.has(row.id!)))
  return [
    ...joined,
    ...waiting.map(
      ({ name, state }): Row => ({ id: null, name, trusted: true, state: STATES_ON_HOST[state] ?? 'unknown', steps: 0, ...unknown }),
    ),
  ]
}

/** The newer figures of a trusted peer's two entries. Only the trusted one gives steps, which a budget counts. */
function newerOf(known: Entry, claimed: Entry): Entry {
  const isNewer = (part: 'heartbeat' | 'report') => {
    const [a, b] = [known[part], claimed[part]]
    return b !== null && (a === null || b.incarnation > a.incarnation || (b.incarnation === a.incarnation && b.clockMs > a.clockMs))
  }
  const { seconds, runSeconds, report } = isNewer('report') ? claimed : known
  return { ...known, seconds, runSeconds, report, heartbeat: (isNewer('heartbeat') ? claimed : known).heartbeat }
}

type Said = NonNullable<Entry['heartbeat']>['state']

function stateOf(said: Said | undefined, isHeard: boolean, onHost: HostRow['state'] | undefined): PeerDescription['state'] {
  const ofHost = onHost && STATES_ON_HOST[onHost]
  if (ofHost === 'frozen' || ofHost === 'failed') return ofHost
  if (said === 'left' && (ofHost !== 'running' || isHeard)) return 'finished'
  if (!isHeard && ofHost !== 'running') return ofHost ?? 'unknown'
  return said === 'observing' ? 'finished' : said === 'paused' ? 'paused' : 'running'
}

/** The mean over the running peers. Once none is running, each peer counts by its steps, so that one which left early weighs little. */
function meanOf(rows: readonly Row[], figure: 'returnMean' | 'successRate'): number | null {
  const known = rows.filter((row) => row[figure] !== null)
  // A guest's figure is a claim, so it counts only where no trusted peer has one.
  const believed = known.some(({ trusted }) => trusted) ? known.filter(({ trusted }) => trusted) : known
  const present = believed.filter(({ state }) => state === 'running' || state === 'paused')
  const weighted = inOrder(present.length > 0 ? present : believed).map(
    (row) => [present.length > 0 ? 1 : row.steps, row[figure]!] as const,
  )
  const weight = weighted.reduce((sum, [each]) => sum + each, 0)
  return weight === 0 ? null : weighted.reduce((sum, [each, value]) => sum + (each / weight) * value, 0)
}

/** The time until the first of the budget's limits, at the present speeds of the `running` trusted peers. */
function secondsLeftOf(terms: Ledger['terms'], trustedSteps: number, running: readonly Row[]): number | null {
  const { steps, total } = (terms?.ended === null && terms.budget) || {}
  const moving = running.filter(({ stepsPerSecond }) => stepsPerSecond)
  const longest = (times: readonly number[]) => (times.length === 0 ? [] : [Math.max(...times)])
  // A limit on each peer's steps ends the run with its creator, or without the creator when the slowest peer is done.
  const deciding = moving.some(({ id }) => id === terms?.by) ? moving.filter(({ id }) => id === terms?.by) : moving
  const limits = [
    ...(total === undefined || moving.length === 0
      ? []
      : [(total - trustedSteps) / moving.reduce((sum, row) => sum + row.stepsPerSecond!, 0)]),
    ...(steps === undefined ? [] : longest(deciding.map((row) => (steps - row.steps) / row.stepsPerSecond!))),
    ...(terms?.budget?.minutes === undefined ? [] : longest(running.flatMap(({ entry }) => entry?.report?.secondsLeft ?? []))),
  ]
  return limits.length === 0 ? null : Math.max(0, Math.round(Math.min(...limits)))
}

/** Present peers first and trusted ones before guests, so that a cut list has those that matter. Then by name and id. */
function inOrder(rows: readonly Row[]): Row[] {
  const rank = ({ state, trusted }: Row) => (state === 'finished' || state === 'unknown' ? 2 : 0) + Number(!trusted)
  const label = ({ name, id }: Row) => `${name ?? '~'} ${id}`.replace(/\d+(?= )/, (digits) => digits.padStart(6, '0'))
  return rows
    .map((row) => ({ row, rank: rank(row), label: label(row) }))
    .sort((a, b) => a.rank - b.rank || (a.label < b.label ? -1 : 1))
    .map(({ row }) => row)
}

/** The data that the script in a run's report draws, as plain values: the charts, the restarts, and when other peers were present. */
import type { Chart, Line } from '../charts/chart.ts'
import { lineStyle } from '../charts/lines.js'
import { HEADINGS, LARGE, RECORDED, SPEED } from '../charts/titles.js'
import { count, peerLabel } from '../format.ts'
import type { SearchView } from '../search/view.ts'
import {
  chartOf,
  type Drawn,
  evaluationsOf,
  linesOf,
  pointsOf,
  type RecordedEvaluation,
  type ReportData,
  returnPoints,
  speedCharts,
  statisticGroups,
  successChart,
  type Timeline,
} from './charts.ts'
import type { RunRecord } from './run-record.ts'
import type { RunReport } from './run-report.ts'

/** The most peers that get a row in the presence timeline. */
const MAX_PRESENT = 16

/** Returns null if no curves were recorded. `search` is null if the run is not a hyperparameter search. */
export function reportData({ record, meanings }: Pick<RunReport, 'record' | 'meanings'>, search: SearchView | null): ReportData | null {
  if (record === null || (record.curves.points.length === 0 && record.returns.points.length === 0)) return null
  const own: Drawn[] = [{ record, label: ownLabel(record), ...lineStyle(0) }]
  const success = "Share of this peer's last 100 training episodes that ended with is_success."
  const greedy = evaluationLine(record, 'evaluation, greedy', '--text', ({ successRate }) => successRate)
  const episodes = [...returnChart(record, own), ...successChart(own, success, [greedy])]
  const presence = 'Other peers while this one ran: a bar while each was reachable.'
  const scored = search !== null && search.scores.length > 0
  return {
    axis: 'time',
    results: scored ? search.scores : episodes,
    groups: [
      ...(search === null ? [] : [{ title: HEADINGS.values, charts: search.values }]),
      ...(scored ? [{ title: 'Training episodes', charts: episodes }] : []),
      ...statisticGroups(own, meanings),
      { title: HEADINGS.speed, charts: speedCharts(own, [...SPEED, ...RECORDED]) },
    ],
    namesLines: false,
    restarts: record.lives.slice(1).map(({ seconds, steps }) => [seconds, steps]),
    present: { title: 'Peer presence', about: presence, bars: present(record), first: 0, last: record.seconds },
  }
}

function ownLabel({ peers, lastStatus }: RunRecord): string {
  const name = lastStatus?.status.peerName
  return peers.all.length === 0 ? 'training' : name === undefined ? 'this peer' : `${name} (this peer)`
}

function returnChart(record: RunRecord, own: readonly Drawn[]): Chart[] {
  const others = record.peers.all.map(({ points, ...peer }, i) => ({
    label: peerLabel(peer),
    ...lineStyle(i + 1),
    points,
  }))
  const known = record.lastStatus?.peersKnown ?? 0
  const opponent = record.lastStatus?.status.opponent
  const about = [
    `Last 100 ${opponent === undefined ? 'training episodes' : `games against ${opponent}`}${others.length === 0 ? '' : " of each peer; steps are that peer's own"}.`,
    ...(known > others.length ? [`The record has the curves of ${count(others.length)} of ${count(known)} other peers.`] : []),
    ...(record.evaluations.points.length > 0 ? ['Dots are evaluations of whole episodes.'] : []),
    ...(record.lives.length > 1 ? ['Shaded: the peer was started again.'] : []),
  ]
  const lines = [
    ...linesOf(own, returnPoints),
    ...others,
    evaluationLine(record, 'evaluation, greedy', '--text', ({ deterministic }) => deterministic),
    evaluationLine(record, 'evaluation, sampled', '--fault', ({ stochastic }) => stochastic),
  ]
  return chartOf({ ...LARGE.returns, about: about.join(' '), lines })
}

function evaluationLine(
  record: RunRecord,
  label: string,
  stroke: string,
  pick: (event: RecordedEvaluation) => number | null | undefined,
): Line {
  return { label, stroke, dots: true, points: pointsOf(evaluationsOf(record), pick) }
}

/** The intervals in which each peer was present: from its `alive` event until its next change of state. */
function present({ swarm, peers, seconds: end }: RunRecord): Timeline['bars'] {
  const since = new Map<string, number>()
  const bars: { id: string; from: number; to: number }[] = []
  for (const { seconds, event } of swarm) {
    if (event.event !== 'peer') continue
    const from = since.get(event.id)
    if (event.state === 'alive') since.set(event.id, from ?? seconds)
    else if (from !== undefined) {
      bars.push({ id: event.id, from, to: seconds })
      since.delete(event.id)
    }
  }
  for (const [id, from] of since) bars.push({ id, from, to: end })
  const shown = new Set([...new Set(bars.map(({ id }) => id))].slice(-MAX_PRESENT))
  return bars.filter(({ id }) => shown.has(id)).map(({ id, from, to }) => ({ label: peerLabel({ id, name: peers.nameOf(id) }), from, to }))
}

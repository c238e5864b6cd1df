/**
 * Renders a run as one self-contained HTML page that can be mailed, with curves, tables and a list of what is missing. Pure functions only.
 * Names and messages from other peers are always escaped.
 */

import { toString as encodeText } from 'uint8arrays/to-string'
import { SUCCESS_RATE } from '../charts/titles.js'
import { meanWithError, policyFigure } from '../figure.ts'
import { compact, count, date, duration, mean, peerLabel, percent, plural } from '../format.ts'
import { searchView } from '../search/view.ts'
import { warningLines } from '../terminal/run-text.ts'
import { lastStatistic } from './charts.ts'
import { reportData } from './report-data.ts'
import {
  checkpointTable,
  evaluationTable,
  factTable,
  lifeTable,
  mixTable,
  peerTable,
  refusalTable,
  runTable,
  searchCards,
  swarmTable,
  warningTable,
} from './report-tables.ts'
import type { RunRecord } from './run-record.ts'
import type { Film, Playing, RunReport } from './run-report.ts'
import { escaped, type PageParts, selfContainedPage, tileList } from './self-contained.ts'

/** The page's generator tag. A file with this tag may be overwritten by a newer report. */
export const REPORT_GENERATOR = 'Grapevine report'

export function reportPage(report: RunReport, playing: Playing, parts: PageParts): string {
  const { title, record, version, unixSeconds, missing, checkpoints, wholeRun } = report
  const history = record?.search.all ?? null
  const search = history === null ? null : searchView(history)
  const body = `<header><h1>${escaped(title)}</h1><p>${escaped(subtitle(report))}</p></header>
<main>
${tileList(tiles(report))}
${summaryCard(report)}
${missingNotes([...(wholeRun === undefined ? [] : warningLines(wholeRun)), ...missing])}
<div id="results"></div>
${search === null ? '' : searchCards(search)}
${playingCard(playing)}
${record === null ? '' : warningTable(record)}
<div id="details"></div>
${record === null ? '' : evaluationTable(record)}
${checkpointTable(checkpoints)}
${wholeRun === undefined ? '' : runTable(wholeRun)}
${record === null ? '' : [peerTable(record), mixTable(record), refusalTable(record), swarmTable(record), lifeTable(record)].join('\n')}
${factTable('Manifest', 'What all peers of the run agree on.', report.manifest)}
${factTable('Settings', 'Of this peer.', report.settings)}
${factTable('Counters', 'Since its daemon last started.', record?.lastStatus?.status.counters ?? null)}
</main>
<footer>Made on ${date(unixSeconds)} by Grapevine ${escaped(version)}. Run <code>${escaped(report.replica.run)}</code>${
    report.replica.peer === null ? '' : `, peer <code>${escaped(report.replica.peer)}</code>`
  }</footer>`
  return selfContainedPage({ title: `Report: ${title}`, generator: REPORT_GENERATOR, body, data: reportData(report, search) }, parts)
}

export function missingNotes(sentences: readonly string[]): string {
  return sentences.map((sentence) => `<p class="missing">${escaped(sentence)}</p>`).join('\n')
}

function summaryCard({ summary }: RunReport): string {
  return summary ? `<section><h2>Summary</h2>${summary.lines.map((line) => `<p>${escaped(line)}</p>`).join('')}</section>` : ''
}

/** The card with the animations. If there are none, it returns only the notes that say why. */
function playingCard({ films, notes, sampled }: Playing): string {
  if (films.length === 0) return notes.map((note) => `<p class="note">${escaped(note)}</p>`).join('')
  const about = [
    `Each stage plays the same episode with ${sampled ? 'sampled' : 'greedy'} actions. It is an ordinary one for the last policy shown.`,
    ...notes,
  ].join(' ')
  return `<section><h2>The policy playing</h2><p>${escaped(about)}</p><div class="films">${films.map(figure).join('')}</div></section>`
}

function figure({ stage, trainedSteps, episode, gif }: Film): string {
  const when = `after ${compact(trainedSteps)} steps of training`
  const outcome = `Return ${mean(episode.episodeReturn)} in ${episode.isOver ? '' : 'the first '}${plural(episode.steps, 'step')}`
  const image = `<img alt="The policy playing ${when}" src="data:image/gif;base64,${encodeText(gif, 'base64pad')}">`
  return `<figure>${image}<figcaption><b>${stage}</b>, ${when}<br>${outcome}</figcaption></figure>`
}

function subtitle({ name, running, record, replica, summary }: RunReport): string {
  const first = record?.lives[0]
  return [
    ...(name === null || name === '' ? [] : [name]),
    `run ${replica.run.slice(0, 12)}`,
    ...(replica.peer === null ? [] : [`as peer ${peerLabel({ id: replica.peer, name: record?.lastStatus?.status.peerName })} saw it`]),
    ...(first === undefined ? [] : [`since ${date(first.unixSeconds)}`]),
    ...(record === null ? [] : [running ? 'still running' : summary?.reason === 'failed' ? 'failed' : ended(record)]),
  ].join(' · ')
}

function ended({ outcomes }: RunRecord): string {
  const stopped = outcomes.findLast(({ event }) => event.event === 'stopped')?.event
  return stopped?.event === 'stopped' ? `stopped: ${stopped.reason}` : 'stopped'
}

/** The headline figures of a run. Each is null if the run does not have it. */
export function resultsOf({ record, replica, summary, checkpoints, score }: RunReport) {
  const solved = record?.outcomes.findLast(({ event }) => event.event === 'solved')?.event
  const status = record?.lastStatus?.status
  const last = record?.returns.points.at(-1)
  // Use whichever is later, the recorded status or the last return. The status is later except while the peer runs or after a crash.
  const latest = last === undefined || (status?.steps ?? 0) > last.steps ? status : last
  return {
    returnMean: latest?.returnMean ?? replica.returnMean,
    successRate: record === null ? null : lastStatistic(record, SUCCESS_RATE),
    policy: score ?? policyFigure(summary, checkpoints.find(({ best }) => best)?.facts?.evaluation),
    solvedSteps: solved?.event === 'solved' ? solved.steps : null,
    steps: Math.max(replica.steps, latest?.steps ?? 0),
  }
}

function tiles(report: RunReport): [string, string][] {
  const { record, replica, wholeRun } = report
  const { policy, solvedSteps, steps, ...own } = resultsOf(report)
  const status = record?.lastStatus?.status
  const known = wholeRun === undefined ? 0 : Math.max(wholeRun.peerCount, wholeRun.peers.length) - 1
  // The record of a lone peer is written more often than its ledger, so it has the later figures after a crash.
  const shared = known > 0 ? wholeRun : undefined
  const [total, successRate] = [shared?.steps, shared?.successRate ?? own.successRate]
  const seconds = wholeRun?.seconds || record?.seconds
  const secondsLeft = wholeRun?.secondsLeft ?? null
  return [
    ...(policy === null
      ? []
      : [[`Policy's return, ${plural(policy.episodes, 'episode')}`, meanWithError(policy)] satisfies [string, string]]),
    ['Training return', mean(shared?.returnMean ?? own.returnMean)],
    ...(successRate === null ? [] : [['Success rate', percent(successRate)] satisfies [string, string]]),
    ...(solvedSteps === null ? [] : [['Solved after', `${compact(solvedSteps)} steps`] satisfies [string, string]]),
    ['Steps', compact(steps)],
    ...(total === undefined ? [] : [['Steps of all peers', compact(total)] satisfies [string, string]]),
    ...(replica.updates === null ? [] : [['Updates', compact(Math.max(replica.updates, status?.updates ?? 0))] satisfies [string, string]]),
    ...(seconds === undefined ? [] : [['Time', duration(seconds)] satisfies [string, string]]),
    ...(secondsLeft === null ? [] : [['Time left', duration(secondsLeft)] satisfies [string, string]]),
    ...(seconds ? [['Steps / s', compact((total ?? steps) / seconds)] satisfies [string, string]] : []),
    ...(record !== null && record.lives.length > 1 ? [['Starts', count(record.lives.length)] satisfies [string, string]] : []),
    ...(known > 0 ? [['Other peers', count(known)] satisfies [string, string]] : []),
  ]
}

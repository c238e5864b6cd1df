/**
 * What the dashboard and the report show of a hyperparameter search, as plain values: charts, tables, and a diagram of which candidate
 * (`member` in the code) copied which. Each page only lays them out.
 */

import type { SearchRange } from '../../ports/search-space.ts'
import type { Chart } from '../charts/chart.ts'
import { lineStyle } from '../charts/lines.js'
import { count, duration, mean } from '../format.ts'
import { chartOf, pointsOf } from '../reports/charts.ts'
import { type Cell, number, tableMarkup } from '../reports/table-markup.ts'
import type { CandidateCurve, CandidatePoint, SearchNews } from './history.ts'
import { lineage } from './lineage.ts'
import { bestFirst, candidateLabel, type NameOf, reasonText, valueText } from './text.ts'

export interface SearchCard {
  readonly title: string
  /** HTML in which all untrusted text is escaped. */
  readonly markup: string
}

export interface SearchView {
  /** The chart of the scores. Empty before the first score. */
  readonly scores: readonly Chart[]
  /** One chart per hyperparameter. */
  readonly values: readonly Chart[]
  readonly cards: readonly SearchCard[]
}

export function searchView(heard: SearchNews): SearchView {
  // Hide inactive candidates without a score. A peer drops candidates that have not trained yet when other peers join.
  const members = heard.members.filter((member) => member.active || lastScored(member) !== undefined)
  const history = { ...heard, members }
  const { space } = history
  const nameOf: NameOf = (id) => heard.members.find(({ peer }) => peer === id)?.name
  const labels = members.map(({ peer, member, active }) => `${candidateLabel(peer, member, nameOf)}${active ? '' : ' (gone)'}`)
  const lines = (pick: (point: CandidatePoint) => number | null | undefined) =>
    members.map(({ points }, i) => ({ label: labels[i]!, ...lineStyle(i), points: pointsOf(points, pick) }))
  const valueChart = ([name, range]: [string, SearchRange]) => {
    const drawn = lines(({ values }) => values[name])
    const log = range.scale === 'log' && drawn.every(({ points }) => points.every(([, , value]) => value > 0))
    const about = `Searched from ${valueText(range.low)} to ${valueText(range.high)}.`
    return chartOf({ title: name, about, lines: drawn, log, isSetting: true })
  }
  return {
    scores: chartOf({
      title: 'Score of each candidate',
      about: "Mean return on fresh episodes. After a copy, a candidate continues from its source's weights and steps.",
      kind: 'return',
      lines: lines(({ score }) => score),
    }),
    values: Object.entries(space).flatMap(valueChart),
    cards: [
      candidateCard(history, labels),
      ...(history.copies.length === 0 ? [] : [{ title: 'Who copied whom', markup: lineage(history, labels) }, copyCard(history, nameOf)]),
    ],
  }
}

function lastScored({ points }: CandidateCurve): CandidatePoint | undefined {
  return points.findLast(({ score }) => score !== null)
}

function candidateCard({ space, members }: SearchNews, labels: readonly string[]): SearchCard {
  const names = Object.keys(space)
  const rows = bestFirst(members, (member) => lastScored(member)?.score ?? null).map((member): Cell[] => {
    const [line, scored, last] = [members.indexOf(member), lastScored(member), member.points.at(-1)]
    return [
      { text: labels[line]!, line },
      number(mean(scored?.score ?? null)),
      number(count(scored?.steps ?? null)),
      ...names.map((name) => number(valueText(last?.values[name]))),
    ]
  })
  const about =
    'Each is a trial with its own weights and values, named by its peer and its number there. The best latest score first; it may be from before a copy.'
  return card('Candidates', about, ['Candidate', number('Score'), number('At step'), ...names.map(number)], rows)
}

function copyCard({ space, copies }: SearchNews, nameOf: NameOf): SearchCard {
  const names = Object.keys(space)
  const rows = copies
    .toReversed()
    .map((copy) => [
      number(duration(copy.seconds)),
      candidateLabel(copy.peer, copy.member, nameOf),
      candidateLabel(copy.fromPeer, copy.fromMember, nameOf),
      number(count(copy.fromSteps)),
      number(reasonText(copy)),
      ...names.map((name) => number(valueText(copy.values[name]))),
    ])
  const about =
    "A candidate takes over another's weights, optimiser state and values, and perturbs the values to those shown. Latest first."
  return card('Copies', about, [number('Time'), 'Candidate', 'Copied', number('At step'), number('Why'), ...names.map(number)], rows)
}

function card(title: string, about: string, head: readonly Cell[], rows: readonly (readonly Cell[])[]): SearchCard {
  return { title, markup: tableMarkup(title, about, head, rows) }
}

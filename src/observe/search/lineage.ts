/**
 * The diagram of who copied whom in a hyperparameter search, as SVG that scales to any width. It has one lane per candidate (`member` in
 * the code), and an arrow for each time that a candidate took over another's weights, in order. A lane takes the colour of the candidate
 * from which its weights descend, which shows whose descendants took over.
 */

import { lineStyle } from '../charts/lines.js'
import { count } from '../format.ts'
import { MAX_COPIES_DRAWN } from '../limits.ts'
import { escaped } from '../reports/self-contained.ts'
import { strokeOf } from '../reports/table-markup.ts'
import { memberKey, type SearchNews } from './history.ts'

/** The distance between lanes (LANE_PIXELS), and from a lane up to the baseline of its label (NAME_PIXELS). */
const LANE_PIXELS = 34
const NAME_PIXELS = 8

const ARROW_HEAD =
  '<marker id="arrow" viewBox="0 0 8 8" refX="9" refY="4" markerWidth="6" markerHeight="6" orient="auto"><path d="M0 0L8 4L0 8z" fill="var(--text)"/></marker>'

/** Renders the diagram and its caption as HTML. `labels` has the candidates' labels, in their order. */
export function lineage({ members, copies }: SearchNews, labels: readonly string[]): string {
  const laneOf = (key: string, seconds: number) => members.findLastIndex((member) => memberKey(member) === key && member.since <= seconds)
  const arrows = copies.flatMap((copy) => {
    const from = laneOf(memberKey({ peer: copy.fromPeer, member: copy.fromMember }), copy.seconds)
    const to = laneOf(memberKey(copy), copy.seconds)
    return from < 0 || to < 0 ? [] : [{ from, to, isNew: copy.reason === 'added' }]
  })
  const hidden = Math.max(0, arrows.length - MAX_COPIES_DRAWN)
  const y = (lane: number) => (lane + 1) * LANE_PIXELS - NAME_PIXELS
  /** For each lane, its current ancestor and the x position at which that ancestry began. */
  const pieces = members.map((_, lane) => ({ ancestor: lane, x: '0' }))
  const piece = (lane: number, end: string) => {
    const { ancestor, x } = pieces[lane]!
    return `<line x1="${x}" x2="${end}" y1="${y(lane)}" y2="${y(lane)}" stroke-width="4" ${strokeOf(lineStyle(ancestor))}/>`
  }
  const [below, above]: [string[], string[]] = [[], []]
  for (const [i, { from, to, isNew }] of arrows.entries()) {
    // The first fifth of the width is reserved for the labels.
    const x = i < hidden ? '0' : `${(20 + (80 * (i - hidden + 0.5)) / (arrows.length - hidden)).toFixed(2)}%`
    if (i >= hidden) {
      if (!isNew) below.push(piece(to, x))
      above.push(`<circle cx="${x}" cy="${y(from)}" r="3.5" fill="var(--text)"/>`)
      if (from !== to)
        above.push(
          `<line x1="${x}" x2="${x}" y1="${y(from)}" y2="${y(to)}" stroke="var(--text)" stroke-width="1.3" marker-end="url(#arrow)"/>`,
        )
    }
    pieces[to] = { ancestor: pieces[from]!.ancestor, x }
  }
  for (const [lane, label] of labels.entries()) {
    below.push(piece(lane, '100%'))
    const halo = 'stroke="var(--card)" stroke-width="4" paint-order="stroke"'
    above.push(`<text y="${y(lane) - NAME_PIXELS}" font-size="12" fill="var(--text)" ${halo}>${escaped(label)}</text>`)
  }
  const about = `An arrow leads from a source to the candidate that copied it, ${hidden === 0 ? 'in order' : `for the latest ${count(MAX_COPIES_DRAWN)} copies`} from left to right. A line has the colour of the candidate from which its weights descend.`
  const size = `width="100%" height="${members.length * LANE_PIXELS}"`
  return `<p>${about}</p><svg role="img" aria-label="Who copied whom; the table of copies says the same" ${size}>${[ARROW_HEAD, ...below, ...above].join('')}</svg>`
}

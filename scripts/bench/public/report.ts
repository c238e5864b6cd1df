/** The table and the picture of the public suite. */
import { mean, meanWithError } from '../runner/statistics.ts'
import type { Row } from '../runner/study.ts'

/** A difference is beyond noise from this many standard errors, and from this share of the way from a score of 0 to 1. */
const CLEAR = { errors: 2, score: 0.01 }
/** Random actions score 0, unless they lose this many times what the reference gains. A return of 0 then scores 0. */
const RUINOUS = 10

function sideOf(rows: readonly Row[], name: string) {
  const figures = rows.find(({ side }) => side === name)?.results.map((result) => result.figures) ?? []
  const returns = figures.flatMap(({ greedy }) => greedy ?? [])
  const ofEpisodes = mean(figures.map(({ error = 0 }) => error)) / Math.sqrt(returns.length)
  const error = Math.max(meanWithError(returns).error || 0, ofEpisodes)
  return { returns, mean: mean(returns), error, seconds: mean(figures.flatMap(({ cpuSeconds }) => cpuSeconds ?? [])) }
}

function compared([task, rows]: [string, readonly Row[]]) {
  const rival = sideOf(rows, 'sb3')
  const ours = sideOf(rows, 'grapevine')
  const random = sideOf(rows, 'random').mean
  const reference = sideOf(rows, 'reference').mean
  const zero = reference > 0 && random < -RUINOUS * reference ? 0 : random
  const noise = Math.max(CLEAR.errors * Math.hypot(ours.error, rival.error), CLEAR.score * (reference - zero) || 0)
  const verdict = ours.mean > rival.mean + noise ? 'ahead' : ours.mean < rival.mean - noise ? '**behind**' : 'level'
  return { task, rival, ours, random, reference, verdict, score: (value: number) => (value - zero) / (reference - zero) }
}

type Compared = ReturnType<typeof compared>

const shown = (value: number): string => value.toLocaleString('en-US', { maximumSignificantDigits: 3 })

/**
 * The mean scores over `all`, with 95 % intervals of two standard errors over the seeds, so they hold for these environments and for no
 * others. A score is clipped as in the picture, or memorised price series would decide the mean.
 */
function summary(title: string, all: readonly Compared[]): string {
  const scoreOf = (side: 'ours' | 'rival'): string => {
    const each = all.map((row) => meanWithError(row[side].returns.map((value) => clipped(row.score(value)))))
    const error = Math.hypot(...each.map((task) => task.error)) / all.length
    const centre = mean(each.map((task) => task.mean))
    // A single seed has no standard error.
    if (Number.isNaN(error)) return centre.toFixed(2)
    return `${centre.toFixed(2)} [${(centre - 2 * error).toFixed(2)}, ${(centre + 2 * error).toFixed(2)}]`
  }
  const counts = ['ahead', 'level', '**behind**'].map((wanted) => all.filter(({ verdict }) => verdict === wanted).length)
  return `| ${[title, ...counts, scoreOf('rival'), scoreOf('ours')].join(' | ')} |`
}

function clipped(score: number): number {
  return Math.max(AT.least, Math.min(AT.most, score))
}

export function overall(rows: readonly Row[], unseen: readonly string[]): { readonly text: string; readonly svg: string } {
  const all = [...Map.groupBy(rows, ({ task }) => task)].map(compared).filter(({ ours, rival }) => !Number.isNaN(ours.mean + rival.mean))
  const head = ['environment', 'random', 'reference', 'Stable-Baselines3', 'Grapevine', '', 'CPU s of both']
  const cells = all.map(({ task, random, reference, rival, ours, verdict }) => [
    unseen.includes(task) ? `${task}, held out` : task,
    shown(random),
    shown(reference),
    rival.returns.map(shown).join('; '),
    ours.returns.map(shown).join('; '),
    verdict,
    [rival, ours].map(({ seconds }) => (Number.isNaN(seconds) ? '-' : seconds.toFixed(0))).join(', '),
  ])
  const table = [head, head.map(() => '---'), ...cells].map((row) => `| ${row.join(' | ')} |`).join('\n')
  const summaries = [
    '| environments | ahead | level | behind | mean score: Stable-Baselines3 | Grapevine |',
    '|---|---|---|---|---|---|',
    summary('all', all),
    summary(
      'held out',
      all.filter(({ task }) => unseen.includes(task)),
    ),
  ].join('\n')
  return { text: `${summaries}\n\n${table}`, svg: picture(all) }
}

/** Positions in pixels. Scores beyond `least` and `most` are drawn at the edge. */
const AT = { top: 84, row: 26, zero: 250, score: 390, least: -0.25, most: 1.5 }
const COLOURS = { rival: '#b4540a', ours: '#6b3fc4' }

function picture(all: readonly Compared[]): string {
  const height = AT.top + AT.row * all.length
  const text = (x: number, y: number, words: string, more = '') => `<text x="${x}" y="${y}" ${more}>${words}</text>`
  const rows = all.flatMap((row, i) => {
    const y = AT.top + AT.row * i
    const marks = (['rival', 'ours'] as const).flatMap((side, k) => {
      const xOf = (value: number) => Math.round(AT.zero + AT.score * clipped(row.score(value)))
      return row[side].returns.map(
        (value) => `<circle cx="${xOf(value)}" cy="${y - 5 + 10 * k}" r="4" opacity="0.7" fill="${COLOURS[side]}"/>`,
      )
    })
    return [`<path d="M24 ${y + AT.row / 2}H856" stroke="#eee"/>`, text(24, y + 4, row.task), ...marks]
  })
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 880 ${height}" font-family="sans-serif" font-size="13">`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    text(
      24,
      28,
      `<tspan fill="${COLOURS.ours}">Grapevine</tspan> and <tspan fill="${COLOURS.rival}">Stable-Baselines3</tspan> after equal steps, with a dot for each seed`,
      'font-size="16"',
    ),
    ...['score 0', 'score 1: the reference'].flatMap((words, score) => [
      text(AT.zero + AT.score * score, 60, words, 'text-anchor="middle"'),
      `<path d="M${AT.zero + AT.score * score} 68V${height - AT.row / 2}" stroke="#bbb"/>`,
    ]),
    ...rows,
    '</svg>\n',
  ].join('\n')
}

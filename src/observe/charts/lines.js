/** The colours and dashes of a chart's lines, and the order of their points. Pure functions only. */

/** The number of colours `--peer-N` in the style sheet. More cannot be told apart with colour blindness, so further lines get dashes. */
const COLOURS = 6
const DASHES = /** @type {const} */ (['solid', 'dashed', 'dotted'])
export const LINE_STYLES = COLOURS * DASHES.length

/** @param {number} number */
export function lineStyle(number) {
  return { stroke: `--peer-${number % COLOURS}`, dash: DASHES[Math.floor(number / COLOURS) % DASHES.length] ?? 'solid' }
}

/** The style of a line in a chart about one peer. The second line avoids the colours of the other peers. @param {number} number */
export function ownStyle(number) {
  return number === 0 ? lineStyle(0) : /** @type {const} */ ({ stroke: '--muted', dash: 'dotted' })
}

/**
 * The points as [x, y], with x strictly increasing. Steps go back when a peer resumes from a checkpoint or a candidate copies another,
 * and the later points then replace the earlier ones.
 * @param {readonly import('./chart.ts').LinePoint[]} points @param {import('./chart.ts').Axis} axis
 */
export function rising(points, axis) {
  /** @type {[x: number, y: number][]} */
  const kept = []
  for (const [seconds, steps, value] of points.toReversed()) {
    const x = axis === 'time' ? seconds : steps
    if (x < (kept.at(-1)?.[0] ?? Infinity)) kept.push([x, value])
  }
  return kept.reverse()
}

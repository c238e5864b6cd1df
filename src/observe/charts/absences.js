/** Shows when peers were away: a gap in a line without values, a mark where a peer came or left, and a shade over a restart or a fault. */
import { colour } from './elements.js'

/** @typedef {import('../uplot.js').default} uPlot */
/** `stroke` is a variable of the style sheet. @typedef {{ seconds: number, stroke: string, hasCome: boolean }} Mark */
/** An interval of the x axis. @typedef {{ from: number, to: number }} Span */

/** A line breaks where two values are at least `seconds` apart, and `times` as far as those on either side. */
const GAP = { seconds: 8, times: 4 }
const MARK_PIXELS = 5

/** The gaps of a line, in the canvas's pixels. @param {uPlot} plot @param {number} line @returns {[number, number][]} */
export function gapsOf(plot, line) {
  const times = Array.from(plot.data[0]).filter((_, i) => typeof plot.data[line]?.[i] === 'number')
  return times.flatMap((from, i) => {
    const to = times[i + 1] ?? from
    const usual = Math.max(from - (times[i - 1] ?? from), (times[i + 2] ?? to) - to)
    const isGap = usual > 0 && to - from > Math.max(GAP.seconds, GAP.times * usual)
    return isGap ? [[plot.valToPos(from, 'x', true), plot.valToPos(to, 'x', true)]] : []
  })
}

/** Draws a triangle on the axis for each mark: upwards for a peer that came. @param {uPlot} plot @param {readonly Mark[]} marks */
export function drawMarks(plot, marks) {
  const { ctx: pen, bbox } = plot
  const size = MARK_PIXELS * devicePixelRatio
  const middle = bbox.top + bbox.height - size
  pen.save()
  for (const mark of marks) {
    const x = plot.valToPos(mark.seconds, 'x', true)
    if (x < bbox.left || x > bbox.left + bbox.width) continue
    const tip = mark.hasCome ? -size : size
    pen.fillStyle = colour(mark.stroke)
    pen.beginPath()
    pen.moveTo(x, middle + tip)
    pen.lineTo(x - size, middle - tip)
    pen.lineTo(x + size, middle - tip)
    pen.fill()
  }
  pen.restore()
}

/** Shades each span, at least two pixels wide. @param {uPlot} plot @param {readonly Span[]} spans */
export function drawSpans(plot, spans) {
  const { ctx: pen, bbox } = plot
  pen.save()
  for (const span of spans) {
    const from = plot.valToPos(span.from, 'x', true)
    const left = Math.max(bbox.left, from)
    const right = Math.min(bbox.left + bbox.width, Math.max(plot.valToPos(span.to, 'x', true), from + 2))
    pen.fillStyle = colour('--fault-soft')
    if (right > left) pen.fillRect(left, bbox.top, right - left, bbox.height)
  }
  pen.restore()
}

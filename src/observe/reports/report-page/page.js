/** Lays out the charts that a report carries (../charts.ts), over time or over steps, and zooms them together. */
import { byId, element } from '../../charts/elements.js'
import { moment, short } from '../../charts/numbers.js'
import { card, Plot, tableOf } from '../../charts/plot.js'

/** @typedef {import('../../charts/chart.ts').Axis} Axis */
/** @typedef {import('../../charts/chart.ts').Chart} Chart */
/** @typedef {import('../charts.ts').ReportData} ReportData */

/** @type {{ plot: Plot, table: import('../../charts/plot.js').Table }[]} */
const shown = []
const darkMode = matchMedia('(prefers-color-scheme: dark)')

/** Builds all charts again. @param {ReportData} data */
function build(data) {
  for (const { plot } of shown.splice(0)) plot.destroy()
  byId('results').replaceChildren(
    ...(data.hasOneAxis ? [] : [chooser(data)]),
    ...timeline(data.faults, short, 'timeline'),
    grid(data.results, data, true),
  )
  const groups = data.groups.filter(({ charts }) => charts.length > 0)
  byId('details').replaceChildren(
    ...groups.flatMap(({ title, charts }) => [element('h2', 'group', title), grid(charts, data, false)]),
    ...timeline(data.present, moment, 'timeline good'),
  )
  zoom(null)
  darkMode.onchange = () => build(data)
}

/** @param {import('../../charts/plot.js').Range | null} range */
function zoom(range) {
  for (const { plot, table } of shown) plot.draw(table, range)
}

/** @param {readonly Chart[]} charts @param {ReportData} data @param {boolean} isLarge */
function grid(charts, { axis, stepsLabel = 'steps', namesLines, faults, restarts = [] }, isLarge) {
  const made = element('div', isLarge ? 'curves large' : 'curves')
  const spans = faults?.bars ?? restarts.map(([seconds, steps]) => (axis === 'time' ? seconds : steps)).map((x) => ({ from: x, to: x }))
  for (const chart of charts) {
    const drawn = chart.lines.filter((line) => (line.axis ?? axis) === axis)
    const lines = drawn.length > 1 || namesLines ? drawn : drawn.map((line) => ({ ...line, label: '' }))
    const question = { ...chart, lines, spans, xLabel: axis === 'time' ? 'time' : stepsLabel }
    const plot = new Plot(made.appendChild(card(chart, isLarge ? 'h2' : 'h3')), question, axis, zoom)
    const points = lines.map((line) => line.points)
    shown.push({ plot, table: tableOf(points, axis) })
  }
  return made
}

/** @param {ReportData} data */
function chooser(data) {
  const group = Object.assign(element('div', 'chooser'), { role: 'group', ariaLabel: 'Axis of the curves' })
  for (const axis of /** @type {Axis[]} */ (['time', 'steps'])) {
    const button = group.appendChild(element('button', '', `over ${axis}`))
    button.id = `over-${axis}`
    button.ariaPressed = String(axis === data.axis)
    button.addEventListener('click', () => {
      build({ ...data, axis })
      byId(button.id).focus()
    })
  }
  return group
}

/**
 * A card with a row for each label, or no card if there are no bars. `show` formats a position.
 * @param {import('../charts.ts').Timeline | undefined} intervals @param {(x: number) => string} show @param {string} className
 */
function timeline(intervals, show, className) {
  if (!intervals?.bars.length) return []
  const { title, about, bars, first, last } = intervals
  const [section, rows] = [element('section'), element('div', className)]
  section.append(element('h2', '', title), element('p', '', about), rows)
  const place = (/** @type {number} */ x) => Math.min(100, Math.max(0, ((x - first) / Math.max(last - first, 1e-9)) * 100))
  for (const [label, own] of Map.groupBy(bars, (bar) => bar.label)) {
    const track = element('div', 'track')
    rows.append(element('span', '', label), track)
    for (const { from, to } of own) {
      const bar = track.appendChild(element('i'))
      bar.style.left = `${place(from)}%`
      bar.style.width = `${place(to) - place(from)}%`
      bar.title = `${label}, from ${show(from)} to ${show(to)}`
    }
  }
  return [section]
}

/** @type {ReportData | null} */
const carried = JSON.parse(byId('data').textContent)
if (carried !== null) build(carried)

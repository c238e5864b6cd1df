/* Draws the charts that a report carries (charts.ts), over time or over steps. */
;(() => {
  const data = JSON.parse(document.getElementById('data').textContent)
  const [results, details] = ['results', 'details'].map((id) => document.getElementById(id))
  if (data === null) return
  let { axis } = data

  /** 2.5 -> "2.5 s", 3725 -> "1:02:05" */
  function clock(seconds) {
    const whole = Math.max(0, Math.round(seconds))
    if (seconds < 60) return `${Number(seconds.toFixed(1))} s`
    const two = (part) => String(part).padStart(2, '0')
    const [h, m, s] = [Math.floor(whole / 3600), Math.floor((whole % 3600) / 60), whole % 60]
    return h > 0 ? `${h}:${two(m)}:${two(s)}` : `${m}:${two(s)}`
  }
  const TIME_MARKS = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1_200, 1_800, 3_600, 7_200, 14_400, 43_200, 86_400, 604_800]

  /** [x, y] of a line, x rising. Steps go back where a peer resumed from its last checkpoint: the later points then replace the earlier ones. */
  function columns(points) {
    const [xs, ys] = [[], []]
    for (const [seconds, steps, value] of points.toReversed()) {
      const x = axis === 'time' ? seconds : steps
      if (x >= xs.at(-1)) continue
      xs.push(x)
      ys.push(value)
    }
    return [xs.reverse(), ys.reverse()]
  }

  function draw(chart, parent, height) {
    const lines = chart.lines.filter((line) => (line.axis ?? axis) === axis)
    const [values, ...joined] = uPlot.join(lines.map(({ points }) => columns(points)))
    const restarts = (data.restarts ?? []).map(([seconds, steps]) => (axis === 'time' ? seconds : steps))
    plots.draw({
      ...chart,
      parent,
      height,
      legend: lines.length > 1 || data.namesLines,
      spans: data.faults?.bars ?? restarts.map((x) => ({ from: x, to: x })),
      x: axis === 'time' ? { label: 'time', values, show: clock, marks: TIME_MARKS } : { label: data.stepsLabel ?? 'steps', values },
      series: lines.map(({ points, dots, ...line }, i) => ({ ...line, dots: dots || points.length === 1, values: joined[i] })),
    })
  }

  /** The cards are laid out before the first is drawn, which takes its width from there. */
  function grid(charts, parent, className, height) {
    const all = plots.element('div', null, parent, className)
    const places = charts.map(() => plots.element('div', null, all))
    for (const [i, chart] of charts.entries()) draw(chart, places[i], height)
  }

  function chooser(parent) {
    const group = plots.element('div', null, parent, 'chooser')
    group.setAttribute('role', 'group')
    group.setAttribute('aria-label', 'Axis of the curves')
    for (const [name, text] of [
      ['time', 'over time'],
      ['steps', 'over steps'],
    ]) {
      const button = plots.element('button', text, group)
      button.type = 'button'
      button.setAttribute('aria-pressed', String(axis === name))
      button.addEventListener('click', () => {
        axis = name
        again()
        results.querySelector('[aria-pressed="true"]').focus()
      })
    }
  }

  const again = plots.page(results, () => {
    details.replaceChildren()
    if (!data.hasOneAxis) chooser(results)
    if (data.faults) plots.timeline(data.faults, plots.short, results, false)
    grid(data.results, results, 'pair', 280)
    for (const { title, charts } of data.groups) {
      if (charts.length === 0) continue
      plots.element('h2', title, details, 'group')
      grid(charts, details, 'grid', 170)
    }
    if (data.present) plots.timeline(data.present, clock, details, true)
  })
})()

/* Draws a report's charts with uPlot, in the colours of its style sheet. Defines `plots` for page.js. */
globalThis.plots = (() => {
  const made = []

  const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim()

  /** Three digits, or as many as are asked for, and a unit. */
  function short(value, digits = 3) {
    if (value === null || value === undefined) return '-'
    if (value === 0) return '0'
    const size = Math.abs(value)
    for (const [unit, scale] of [
      ['T', 1e12],
      ['G', 1e9],
      ['M', 1e6],
      ['k', 1e3],
    ]) {
      if (size >= scale) return `${Number((value / scale).toPrecision(digits))}${unit}`
    }
    return size >= 1e-3 ? String(Number(value.toPrecision(digits))) : Number(value.toPrecision(digits)).toExponential()
  }

  const percent = (value) => (value === null || value === undefined ? '-' : `${Math.round(100 * value)}%`)

  /** Follows a colour's six hex digits. */
  const BAND_ALPHA = '2e'

  const DASHES = { dashed: [7, 4], dotted: [2, 3] }

  /** The place of the value nearest to `at`, since lines need not have their points at the same places; `at` itself beyond a line's ends. */
  function nearest(plot, line, at) {
    const values = plot.data[line]
    const before = values.findLastIndex((value, i) => i <= at && value != null)
    const after = values.findIndex((value, i) => i >= at && value != null)
    if (before < 0 || after < 0) return at
    return at - before <= after - at ? before : after
  }

  function element(tag, text, parent, className) {
    const one = document.createElement(tag)
    if (text !== null) one.textContent = text
    if (className !== undefined) one.className = className
    parent.append(one)
    return one
  }

  /** A card with a title and a line about what it shows; returns the card. */
  function card(title, about, parent) {
    const one = element('section', null, parent)
    element('h2', title, one)
    element('p', about, one)
    return one
  }

  /** Behind the curves: `spans` are { from, to } on the x axis. */
  function shaded(spans) {
    return (plot) => {
      const { ctx, bbox } = plot
      ctx.save()
      ctx.fillStyle = colour('--fault-soft')
      for (const span of spans) {
        const from = plot.valToPos(span.from, 'x', true)
        const to = plot.valToPos(span.to, 'x', true)
        const left = Math.max(bbox.left, from)
        const right = Math.min(bbox.left + bbox.width, Math.max(to, from + 2))
        if (right > left) ctx.fillRect(left, bbox.top, right - left, bbox.height)
      }
      ctx.restore()
    }
  }

  /** A curve that never changed lies in the middle. */
  function around(_, low, high) {
    if (low === null || high === null) return [0, 1]
    const room = low === high ? Math.max(1e-9, Math.abs(low) / 10) : 0
    return uPlot.rangeNum(low - room, high + room, 0.08, true)
  }

  /**
   * Draws `series` ({ label, stroke, values, dots, dash, part }) over `x` ({ label, values, show }) into a new card of `parent`.
   * A `part` is thin; from a `low` to the `high` after it is a band. `legend` false: the last value stands beside the title instead;
   * a legend shows the values under the pointer, or the last ones. `isShare`: the values are from 0 to 1. `isSetting`: each holds until the next.
   */
  function draw({ title, about, x, series, log, parent, height, spans, legend, isShare, isSetting }) {
    const shown = isShare ? percent : (value) => short(value, isSetting ? 6 : 3)
    const last = (values) => values.findLast((value) => value != null)
    const target = element('div', null, card(title, about, parent), 'plot')
    if (legend === false) element('b', shown(last(series[0].values)), target.parentElement.firstElementChild, 'last')
    const show = x.show ?? ((value) => short(value))
    const axis = {
      stroke: colour('--muted'),
      grid: { stroke: colour('--line'), width: 1 },
      ticks: { stroke: colour('--line'), width: 1 },
      font: '12px system-ui',
    }
    const named = { size: 28, label: x.label, labelSize: 18, labelFont: '12px system-ui' }
    const options = {
      width: target.clientWidth,
      height,
      legend: { show: legend !== false, live: true, markers: { width: 0 } },
      cursor: { sync: { key: 'page' }, dataIdx: nearest },
      scales: { x: { time: false }, y: log ? { distr: 3 } : { range: isShare ? [-0.02, 1.02] : around } },
      series: [
        { label: x.label, value: (_, value) => (value === null ? show(x.values.at(-1)) : show(value)) },
        ...series.map(({ label, stroke, dots, dash, part, values }, i) => ({
          label,
          // The legend hides a part that has no label of its own.
          class: part && label === series[i - 1].label ? 'part' : undefined,
          stroke: colour(stroke),
          width: part === undefined ? 2 : part === 'seed' ? 0.75 : 0,
          ...(isSetting ? { paths: uPlot.paths.stepped({ align: 1 }) } : {}),
          ...(dots ? { paths: () => null } : {}),
          spanGaps: true,
          dash: DASHES[dash],
          points: dots ? { show: true, size: 6, fill: colour(stroke) } : { show: false },
          value: (_, value, __, at) => shown(at === null ? last(values) : value),
        })),
      ],
      bands: series.flatMap(({ part, stroke }, i) => (part === 'high' ? [{ series: [i + 1, i], fill: colour(stroke) + BAND_ALPHA }] : [])),
      axes: [
        { ...axis, ...named, incrs: x.marks, space: 60, values: (_, ticks) => ticks.map((tick) => show(tick)) },
        { ...axis, size: 56, values: (_, ticks) => ticks.map((tick) => (tick === null ? '' : isShare ? percent(tick) : short(tick, 5))) },
      ],
      hooks: { drawClear: [shaded(spans)] },
    }
    const values = series.map(({ values }) => (log ? values.map((value) => (value > 0 ? value : null)) : values))
    made.push({ plot: new uPlot(options, [x.values, ...values], target), target, height })
    // The first is that of the x axis.
    for (const [i, marker] of [...target.querySelectorAll('.u-marker')].entries()) marker.style.cssText = markerStyle(series[i - 1])
  }

  /** A piece of the line, or a dot. */
  function markerStyle(line) {
    if (line === undefined) return 'display: none'
    if (line.part) return `width: 18px; height: 8px; background: ${colour(line.stroke)}${BAND_ALPHA}`
    if (line.dots) return `width: 8px; height: 8px; border-radius: 4px; background: var(${line.stroke})`
    return `width: 18px; height: 0; border-top: 3px ${line.dash ?? 'solid'} var(${line.stroke})`
  }

  /** Draws a `Timeline` of charts.ts, with a row for each label. `show` formats a time. `good` makes the bars green. */
  function timeline({ title, about, bars, first, last }, show, parent, good) {
    if (bars.length === 0) return
    const grid = element('div', null, card(title, about, parent), good ? 'timeline good' : 'timeline')
    const width = Math.max(last - first, 1e-9)
    const place = (value) => Math.min(100, Math.max(0, ((value - first) / width) * 100))
    for (const [label, own] of Map.groupBy(bars, (bar) => bar.label)) {
      element('span', label, grid)
      const track = element('div', null, grid, 'track')
      for (const { from, to } of own) {
        const bar = element('i', null, track)
        bar.style.left = `${place(from)}%`
        bar.style.width = `${place(to) - place(from)}%`
        bar.title = `${label}, from ${show(from)} to ${show(to)}`
      }
    }
  }

  /** Calls `build` now and whenever colours change, with an empty `main` to fill. */
  function page(main, build) {
    const again = () => {
      main.replaceChildren()
      made.length = 0
      build()
    }
    again()
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', again)
    addEventListener('resize', () => {
      for (const { plot, target, height } of made) plot.setSize({ width: target.clientWidth, height })
    })
    return again
  }

  return { draw, element, page, short, timeline }
})()

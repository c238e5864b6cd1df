/** Numbers and times as a person reads them, and the page's elements. Unknown (null) is a dash. */

const UNITS = /** @type {const} */ ([
  ['G', 1e9],
  ['M', 1e6],
  ['k', 1e3],
])

/** 35214 -> "35.2k" @param {number | null | undefined} value */
export function compact(value) {
  if (value === null || value === undefined) return '–'
  for (const [unit, size] of UNITS) {
    if (Math.abs(value) >= 0.9995 * size) return `${(value / size).toPrecision(3)}${unit}`
  }
  return String(Math.round(value))
}

/** @param {number | null | undefined} value */
export function count(value) {
  return value === null || value === undefined ? '–' : Math.round(value).toLocaleString('en-US')
}

/** A return, with at least three significant digits: 216.6, 8.25, 0.500. @param {number | null | undefined} value */
export function mean(value) {
  if (value === null || value === undefined) return '–'
  return value === 0 || Math.abs(value) >= 9.995 ? value.toFixed(1) : value.toPrecision(3)
}

/** 0.9312 -> "93.1%" @param {number | null | undefined} share */
export function percent(share) {
  return share === null || share === undefined ? '–' : `${Number((100 * share).toPrecision(3))}%`
}

/** A mark of an axis, with all its digits, so that no two read alike: 499.25, "12.5k", "2.5e-4". @param {number} value */
export function mark(value) {
  // Marks are round numbers, but for what adding them up leaves.
  const round = (/** @type {number} */ exact) => Number(exact.toPrecision(12))
  const size = Math.abs(value)
  const [unit, scale] = UNITS.find(([, least]) => size >= Math.max(1e4, least)) ?? ['', 1]
  return size > 0 && size < 0.001 ? round(value).toExponential() : `${round(value / scale)}${unit}`
}

/** Three significant digits, whatever the size. @param {number | null | undefined} value */
export function short(value) {
  if (value === null || value === undefined) return '–'
  if (value === 0) return '0'
  const size = Math.abs(value)
  return size >= 1e4 ? compact(value) : size >= 0.001 ? String(Number(value.toPrecision(3))) : Number(value.toPrecision(3)).toExponential()
}

/** "42 s", "3 min", "2 h" @param {number | null} seconds */
export function ago(seconds) {
  if (seconds === null) return '–'
  if (seconds < 90) return `${Math.round(seconds)} s ago`
  if (seconds < 5_400) return `${Math.round(seconds / 60)} min ago`
  return `${Math.round(seconds / 3_600)} h ago`
}

/** 3725 -> "1:02:05" @param {number} seconds */
export function clock(seconds) {
  const whole = Math.max(0, Math.round(seconds))
  const two = (/** @type {number} */ part) => String(part).padStart(2, '0')
  const [h, m, s] = [Math.floor(whole / 3600), Math.floor((whole % 3600) / 60), whole % 60]
  return h > 0 ? `${h}:${two(m)}:${two(s)}` : `${m}:${two(s)}`
}

/** The end of a peer id, as terminals show it: all begin with the same letters. @param {string} id */
export function shortId(id) {
  return `..${id.slice(-8)}`
}

/** @param {string} id */
export function byId(id) {
  const found = document.getElementById(id)
  if (found === null) throw new Error(`The page has no #${id}.`)
  return found
}

/** A colour of the style sheet, as canvases need it. @param {string} name */
export function colour(name) {
  return getComputedStyle(document.documentElement).getPropertyValue(name).trim()
}

/** @param {string} tag @param {string} [className] @param {string} [text] */
export function element(tag, className = '', text = '') {
  const made = document.createElement(tag)
  made.className = className
  made.textContent = text
  return made
}

/** Text that is the same stays selected, and is not read out again. @param {Element} place @param {string} text */
export function write(place, text) {
  if (place.textContent !== text) place.textContent = text
}

/** Numbers and times as a person reads them, in the dashboard, in reports and (through ../format.ts) in a terminal. */

export const UNKNOWN = '-'

const UNITS = /** @type {const} */ ([
  ['T', 1e12],
  ['G', 1e9],
  ['M', 1e6],
  ['k', 1e3],
])

/** Three digits and a suffix: 35214 -> "35.2k". Values below 10 get one decimal: 0.52 -> "0.5". @param {number | null | undefined} value */
export function compact(value) {
  if (value === null || value === undefined) return UNKNOWN
  for (const [unit, size] of UNITS) {
    // From 0.9995 of a unit on, rounding to three digits gives a whole unit.
    if (Math.abs(value) >= 0.9995 * size) return `${(value / size).toPrecision(3)}${unit}`
  }
  return String(Math.abs(value) < 9.95 ? Number(value.toFixed(1)) : Math.round(value))
}

/** 143000 -> "143,000" @param {number | null | undefined} value */
export function count(value) {
  return value === null || value === undefined ? UNKNOWN : Math.round(value).toLocaleString('en-US')
}

/** A return, with at least three significant digits: 216.6, 8.25, 0.500. @param {number | null | undefined} value */
export function mean(value) {
  if (value === null || value === undefined) return UNKNOWN
  return value === 0 || Math.abs(value) >= 9.995 ? value.toFixed(1) : value.toPrecision(3)
}

/** 0.9312 -> "93.1%" @param {number | null | undefined} share */
export function percent(share) {
  return share === null || share === undefined ? UNKNOWN : `${Number((100 * share).toPrecision(3))}%`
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
  if (value === null || value === undefined) return UNKNOWN
  if (value === 0) return '0'
  const size = Math.abs(value)
  return size >= 1e4 ? compact(value) : size >= 0.001 ? String(Number(value.toPrecision(3))) : Number(value.toPrecision(3)).toExponential()
}

/** "42 s", "3 min", "2 h" @param {number | null} seconds */
export function ago(seconds) {
  if (seconds === null) return UNKNOWN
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

/** Like `clock`, but exact enough for a run of a few seconds: 2.5 -> "2.5 s". @param {number} seconds */
export function moment(seconds) {
  return seconds < 60 ? `${Number(seconds.toFixed(1))} s` : clock(seconds)
}

/** The end of a peer id. The start is left out because it is the same for all ids. @param {string} id */
export function shortId(id) {
  return `..${id.slice(-8)}`
}

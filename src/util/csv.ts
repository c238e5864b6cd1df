/** Writes lines of CSV (RFC 4180) that are safe from formula injection in spreadsheets. */
import { stringify } from 'csv-stringify/sync'

/** Spreadsheets treat a cell that starts with one of these characters as a formula, even after white space. */
const FORMULA = /^\s*[=+\-@]/

/**
 * One CSV line, including its line feed. A non-numeric cell that would be read as a formula gets a leading apostrophe, which marks it as
 * text. The library's `escape_formulas` would do that to negative numbers too.
 */
export function csvLine(cells: readonly (string | number)[]): string {
  const texts = cells.map(String).map((cell) => (FORMULA.test(cell) && !Number.isFinite(Number(cell)) ? `'${cell}` : cell))
  // Some locales treat semicolons and tabs as separators.
  return stringify([texts], { quoted_match: /[;\t\r]/ })
}

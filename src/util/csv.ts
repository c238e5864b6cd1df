/** Lines of CSV (RFC 4180) that a spreadsheet opens without running anything. */

const NUMBER = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i

/** Spreadsheets read a cell that begins so as a formula, also after white space. */
const FORMULA = /^\s*[=+\-@]/

/** With its line feed. A cell that would be read as a formula and is no number gets an apostrophe in front, which marks it as text. */
export function csvLine(cells: readonly (string | number)[]): string {
  return `${cells.map(csvCell).join(',')}\n`
}

function csvCell(value: string | number): string {
  const written = String(value)
  const text = FORMULA.test(written) && !NUMBER.test(written) ? `'${written}` : written
  // Some locales split at semicolons or tabs, and what follows one would begin a cell.
  return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}

/** The conventions of CSV files (RFC 4180). The lines written here are safe from formula injection in spreadsheets. */

/** Matches Excel's first line, which names the separator. */
export const SEPARATOR_LINE = /^"?sep=(.)"?[ ,;\t]*$/i

const NUMBER = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i

/** Spreadsheets treat a cell that starts with one of these characters as a formula, even after white space. */
const FORMULA = /^\s*[=+\-@]/

/**
 * One CSV line, including its line feed. A non-numeric cell that would be read as a formula gets a leading apostrophe, which marks it as
 * text.
 */
export function csvLine(cells: readonly (string | number)[]): string {
  return `${cells.map(csvCell).join(',')}\n`
}

function csvCell(value: string | number): string {
  const written = String(value)
  const text = FORMULA.test(written) && !NUMBER.test(written) ? `'${written}` : written
  // Semicolons and tabs are quoted too, because some locales treat them as separators.
  return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}

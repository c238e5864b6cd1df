/** Tables of results, in Markdown. */

export function printTable(columns: readonly string[], rows: readonly (readonly string[])[]): void {
  console.log(`\n${[columns, columns.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |`).join('\n')}`)
}

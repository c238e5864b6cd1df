/**
 * Renders a table as HTML, for reports and the dashboard. Every value goes through `escaped`. No element has a `style` attribute, because
 * the dashboard forbids inline styles.
 */

import { lineStyle } from '../charts/lines.js'
import { count } from '../format.ts'
import { MAX_RECORDED_EVENTS } from '../limits.ts'
import { escaped } from './self-contained.ts'

/** The most rows in a table: as many as the events of one kind that a record keeps. */
const MAX_ROWS = MAX_RECORDED_EVENTS

/** The dash patterns as drawn and skipped pixels, matching the charts. */
const DASHES: Readonly<Record<string, string>> = { dashed: '7 4', dotted: '2 3' }

/** A table cell. Numbers are aligned right. `line` is the index of the curve whose colour is shown before the text. */
export type Cell = string | { readonly number: string } | { readonly text: string; readonly line: number }

export type Rows = readonly (readonly Cell[])[]

export const number = (text: string): Cell => ({ number: text })

/** The SVG attributes that give a line the style of a chart's curve. */
export function strokeOf({ stroke, dash }: ReturnType<typeof lineStyle>): string {
  return `stroke="var(${stroke})" stroke-dasharray="${DASHES[dash] ?? 'none'}"`
}

/** A piece of the curve with this number, to stand before its name. */
export function lineMarkup(line: number): string {
  return `<svg class="mark" width="18" height="3" aria-hidden="true"><path d="M0 1.5h18" stroke-width="3" ${strokeOf(lineStyle(line))}/></svg>`
}

function cell(tag: 'td' | 'th', value: Cell): string {
  if (typeof value === 'string') return `<${tag}>${escaped(value)}</${tag}>`
  if ('number' in value) return `<${tag} class="number">${escaped(value.number)}</${tag}>`
  return `<${tag} class="named">${lineMarkup(value.line)}${escaped(value.text)}</${tag}>`
}

/** A table with the paragraph `about` above it. */
export function tableMarkup(title: string, about: string, head: readonly Cell[], rows: Rows): string {
  const shown = rows.slice(0, MAX_ROWS)
  const more = rows.length > shown.length ? ` Of ${count(rows.length)} the first ${count(shown.length)}.` : ''
  const body = shown.map((row) => `<tr>${row.map((value) => cell('td', value)).join('')}</tr>`).join('')
  const headings = `<tr>${head.map((value) => cell('th', value)).join('')}</tr>`
  return `<p>${escaped(about + more)}</p><div class="scroll" tabindex="0" role="region" aria-label="${escaped(title)}"><table><thead>${headings}</thead><tbody>${body}</tbody></table></div>`
}

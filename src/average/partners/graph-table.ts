/**
 * Turns a graph that a spreadsheet saved into the lines that graph-text.ts reads, in time that is linear in its length. Cells are separated
 * by commas, semicolons, tabs or spaces, and may be quoted (RFC 4180). Under a header, the columns of an edge's two peers are found by name
 * and all others are ignored. Where a cell could belong to two columns, the result is a fault.
 */
import { SEPARATOR_LINE } from '../../util/csv.ts'

export interface Line {
  /** The line number, starting at 1. */
  readonly number: number
  readonly text: string
}

/**
 * `hasWeights` is set if a column of weights was left out of the lines. `fault` is a clause to be inserted into an error message, and so is
 * `gap`, which names a line that has lost a peer of its edge.
 */
export type ReadLines =
  | { readonly lines: readonly Line[]; readonly hasWeights?: boolean; readonly gap?: string | undefined }
  | { readonly fault: string }

interface Row {
  readonly number: number
  readonly cells: readonly string[]
}

interface Header extends Row {
  readonly separator: string
  /** Each pair of columns whose names say that they hold the two peers of an edge. */
  readonly pairs: readonly (readonly [number, number])[]
}

/** The names that pandas, Gephi, igraph and others give the two peers of an edge, in lower case and without spaces. */
const ENDS = ['source target', 'from to', 'source to', 'from target', 'src dst', 'source destination', 'node1 node2', 'peer1 peer2']

/** The separators of cells, in the order in which they are tried. A comma comes late, because it may be part of a number. */
const SEPARATORS = ['\t', ';', ',', '|', ' ']

/** The most lines with text that are searched for a header. The titles above a table take only a few. */
const MAX_TITLE_LINES = 20

/** The most characters of a cell that a message repeats. */
const SHOWN_CELL_LENGTH = 20

/** Matches two peers followed by a weight or by a networkx attribute dictionary. */
export const WEIGHTED_EDGE = /^(\d+)[\s,;]+(\d+)[\s,;]+(-?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?|\{.*\})$/i

/** Matches a number with a decimal comma, such as 2,5 or 1.234,5. */
export const DECIMAL_COMMA = /^-?\d[\d.]*,\d+(?:e[+-]?\d+)?$/i

/** Matches a whole number that is formatted with decimals. Three zeros are left out, because 1.000 may be a thousand. */
const WHOLE_WITH_DECIMALS = /^(\d+)[.,]00?$/

/** The pattern of what a spreadsheet writes for a failed formula, in any language: `#REF!`, `#NAME?`, `#DIV/0!`, `#N/A` or `#NV`. */
const ERROR = String.raw`#(?:[¡¿]?\p{Lu}[\p{Lu}\d/_.]{1,15}[!?]|\p{Lu}[/.]\p{Lu}|NV)`

/** Matches such an error where a line has its first peer. Alone on its line, it is a comment. */
const ERROR_FIRST = new RegExp(String.raw`^[ "]*(${ERROR})"?(?:[,;|\t]| +[\d#])`, 'u')

/** Matches such an error in the place of a line's second peer, or directly after a separator. */
const ERROR_LATER = new RegExp(String.raw`^(?:[^#]*[,;|\t]| *\d+ +)(${ERROR})(?![^\s,;|])`, 'u')

export function noPeer(line: number, word: string): string {
  return `line ${line} has "${word.slice(0, SHOWN_CELL_LENGTH)}", which is no number of a peer`
}

/** The lines of `text` that hold edges, without comments, quotes, titles and the header. */
export function edgeLines(text: string): ReadLines {
  const all = text.replace(/^\ufeff/, '').split(/\r\n?|\n/)
  const named = SEPARATOR_LINE.exec(all[0]!)?.[1]
  const lines = all.map((line, i) => ({ number: i + 1, text: line })).slice(named === undefined ? 0 : 1)
  const separators = named === undefined ? SEPARATORS : [named]
  const header = headerIn(lines, separators)
  if (header === null) return withoutHeader(lines, separators, false)
  const body = lines.filter(({ number }) => number > header.number)
  if (header.pairs.length > 1)
    return { fault: `line ${header.number} names several columns that may hold the peers of an edge; keep one source and one target` }
  // Under the bare header `source,target`, a line may still list several neighbours or a weight.
  const isBare = filled(header.cells).length === 2 && header.pairs[0]![0] === 0
  return isBare ? withoutHeader(body, separators, true) : underHeader(body, header)
}

/** Finds the header among the lines before the first edge. */
function headerIn(lines: readonly Line[], separators: readonly string[]): Header | null {
  const written = lines.filter(({ text }) => /[^\s,;"]/.test(text) && (!/^\s*#/.test(text) || /^#[,;\t]/.test(text)))
  for (const [i, { number, text }] of written.slice(0, MAX_TITLE_LINES).entries()) {
    if (/^[\s,;"]*\d/.test(text) && !/\p{L}/u.test(withoutComment(text))) return null
    for (const separator of separators) {
      const cells = cellsOf(text.replace(/^#/, 'number'), separator)
      const pairs = pairsIn(cells)
      // A leading # is the title of a column if the next line has a cell below it, and otherwise begins a comment.
      const isComment = text.startsWith('#') && cellsOf(written[i + 1]?.text ?? '', separator).length !== cells.length
      if (pairs.length > 0 && !isComment && (separator !== ' ' || !isSentence(cells, written[i + 1])))
        return { number, cells, separator, pairs }
    }
  }
  return null
}

/** Whether words such as "Links from peer to peer" are a title, which shows in that no numbers follow them. */
function isSentence(words: readonly string[], next: Line | undefined): boolean {
  return words.length > 2 && !/\d/.test(next?.text ?? '')
}

function pairsIn(cells: readonly string[]): (readonly [number, number])[] {
  const names = cells.map((cell) => cell.toLowerCase().replace(/[\s_]/g, ''))
  return ENDS.flatMap((ends) => {
    const [from = '', to = ''] = ends.split(' ')
    if (!names.includes(from) || !names.includes(to)) return []
    const first = [names.indexOf(from), names.indexOf(to)] as const
    const last = [names.lastIndexOf(from), names.lastIndexOf(to)] as const
    return String(first) === String(last) ? [first] : [first, last]
  })
}

function underHeader(body: readonly Line[], header: Header): ReadLines {
  const { separator } = header
  const columns = header.pairs[0]!
  const last = Math.max(...columns)
  const width = filled(header.cells).length
  // An error in the first column is a cell, although it looks like a comment.
  const quoted = body.map((line) => (ERROR_FIRST.test(line.text) ? { ...line, text: line.text.replace(/^ *(#[^\s,;|]+)/, '"$1"') } : line))
  const { rows, unclosed } = rowsOf(quoted, separator)
  if (unclosed !== null) return { fault: `line ${unclosed} opens a quote that is never closed` }
  const lines: Line[] = []
  for (const row of rows) {
    const cells = (last === 1 && width <= 3 ? typedPeers(row, separator) : null) ?? row.cells
    const { length } = filled(cells)
    if (length === 0) continue
    // An unquoted decimal comma, or a missing cell between spaces, would move other numbers into the peers' columns.
    const mayBeShifted = separator === ' ' ? length !== width : separator === ',' && cells.length > header.cells.length && length > last + 1
    if (length > width || (last > 1 && mayBeShifted))
      return {
        fault: `line ${row.number} has ${cells.length} cells and the header has ${width}; name every column, and put quotes around a cell that contains the separator`,
      }
    const peers = columns.map((column) => (cells[column] ?? '').replace(WHOLE_WITH_DECIMALS, '$1'))
    const empty = peers.indexOf('')
    if (empty >= 0) return { fault: `line ${row.number} has no peer in the column "${header.cells[columns[empty]!]}"` }
    const wrong = peers.find((peer) => !/^\d+$/.test(peer))
    if (wrong !== undefined) return { fault: noPeer(row.number, wrong) }
    lines.push({ number: row.number, text: peers.join(' ') })
  }
  return { lines, hasWeights: header.cells.some((cell) => /^weight/i.test(cell)) }
}

/** The two peers of a line that was typed by hand, and may use other separators than its header. Null for any other row. */
function typedPeers({ cells }: Row, separator: string): readonly string[] | null {
  const text = filled(cells).join(separator)
  const pair = filled(cells).length === 1 ? /^(\d+)[\s,;:-]+(\d+)$/.exec(text) : null
  return (pair ?? WEIGHTED_EDGE.exec(text))?.slice(1, 3) ?? null
}

/** Removes quotes and the separators around each line, and writes a decimal comma in a third cell as a point. */
function withoutHeader(body: readonly Line[], separators: readonly string[], hasHeader: boolean): ReadLines {
  const lines: Line[] = []
  for (const { number, text: written } of body) {
    const text = withoutComment(written).replace(/^[\s,;]+|(?<![\s,;])[\s,;]+$/g, '')
    const outside = text.replace(/"[^"]*"/g, '')
    const separator = separators.find((one) => one !== ' ' && outside.includes(one))
    if (separator === undefined || text.includes('{')) {
      lines.push({ number, text: text.replace(/"([^"]*)"/g, '$1') })
      continue
    }
    const cells = cellsOf(text, separator).filter((cell) => cell !== '')
    if (cells.length > 1 && cells.slice(0, 2).every((cell) => WHOLE_WITH_DECIMALS.test(cell)))
      for (const i of [0, 1]) cells[i] = cells[i]!.replace(WHOLE_WITH_DECIMALS, '$1')
    const decimal = cells.slice(2).find((cell) => DECIMAL_COMMA.test(cell))
    if (decimal !== undefined && cells.length > 3)
      return {
        fault: `line ${number} has "${decimal.slice(0, SHOWN_CELL_LENGTH)}", which can be a weight or two neighbours; name the columns in a first line, as in "source;target;weight"`,
      }
    if (decimal !== undefined) cells[2] = decimal.replaceAll('.', '').replace(',', '.')
    lines.push({ number, text: cells.join(separator === ',' ? ',' : ';') })
  }
  return { lines: lines.filter(({ text }) => text !== ''), gap: errorIn(body) ?? emptyPeerIn(body, separators, hasHeader) }
}

function errorIn(body: readonly Line[]): string | undefined {
  for (const { number, text } of body) {
    const error = (ERROR_FIRST.exec(text) ?? ERROR_LATER.exec(text))?.[1]
    if (error !== undefined) return noPeer(number, error)
  }
  return undefined
}

/**
 * Finds a row whose source or target is an empty cell. A table without a header may begin in any column. If it is a list of neighbours,
 * which has more than two columns, a peer may also stand alone in its row.
 */
function emptyPeerIn(body: readonly Line[], separators: readonly string[], hasHeader: boolean): string | undefined {
  const rows = body.flatMap(({ number, text }) => {
    const separator = separators.find((one) => one !== ' ' && withoutComment(text).includes(one))
    const cells = separator === undefined ? [] : cellsOf(withoutComment(text), separator)
    const first = cells.findIndex((cell) => cell !== '')
    return /^\d[\d.,]*$/.test(cells[first] ?? '') ? [{ number, cells, first }] : []
  })
  const source = hasHeader ? 0 : rows.reduce((least, { first }) => Math.min(least, first), Number.POSITIVE_INFINITY)
  const isEdgeList = hasHeader || rows.every(({ cells }) => filled(cells).length <= source + 2)
  for (const { number, cells, first } of rows) {
    if (first > source) return `line ${number} has no peer in the column of the source`
    if (cells[source + 1] === '' && (isEdgeList || filled(cells).length > source + 1))
      return `line ${number} has no peer in the column of the target`
  }
  return undefined
}

function withoutComment(text: string): string {
  return text.split('#', 1)[0]!
}

/** The cells without the empty ones at the end. */
function filled(cells: readonly string[]): readonly string[] {
  return cells.slice(0, cells.findLastIndex((cell) => cell !== '') + 1)
}

function cellsOf(text: string, separator: string): readonly string[] {
  return rowsOf([{ number: 1, text }], separator).rows[0]?.cells ?? [text]
}

/**
 * Splits lines into cells. A quoted cell may span lines, and `unclosed` is the line of a row whose quote never ends. `#` begins a comment,
 * except in quotes or directly after a separator, where it begins a cell such as a colour.
 */
function rowsOf(lines: readonly Line[], separator: string): { readonly rows: readonly Row[]; readonly unclosed: number | null } {
  const rows: Row[] = []
  let row = { number: 0, cells: [] as string[] }
  let cell = ''
  let isQuoted = false
  let mayOpen = true
  const endCell = () => {
    if (separator !== ' ' || !mayOpen || cell.trim() !== '') row.cells.push(cell.trim())
    cell = ''
    mayOpen = true
  }
  for (const { number, text } of lines) {
    if (isQuoted) cell += '\n'
    else row = { number, cells: [] }
    for (let i = 0; i < text.length; i++) {
      const letter = separator === ' ' && text[i] === '\t' ? ' ' : text[i]!
      if (isQuoted && letter === '"' && text[i + 1] === '"') cell += text[i++]
      else if (letter === '"' && (isQuoted || mayOpen)) {
        isQuoted = !isQuoted
        mayOpen = false
      } else if (isQuoted) cell += letter
      else if (letter === separator) endCell()
      else if (letter === '#' && (separator === ' ' || text[i - 1] !== separator)) break
      else {
        cell += letter
        mayOpen &&= letter === ' '
      }
    }
    if (isQuoted) continue
    endCell()
    rows.push(row)
  }
  return { rows, unclosed: isQuoted ? row.number : null }
}

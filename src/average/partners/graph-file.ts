/**
 * Reads the text of a graph file, whose lines end with \n: the lines of graph-text.ts, or a table that a spreadsheet saved. `#` begins a
 * comment. Under a header, the columns of an edge's two peers are found by name and all others are ignored. Where a cell could belong to
 * two columns, or a row has lost a peer, the result is a fault.
 */
import { CsvError, parse } from 'csv-parse/sync'
import { SEPARATOR_LINE } from '../../util/separator-line.ts'
import { DECIMAL_COMMA, type Line, noPeer, type ReadGraph, readGraph, SHOWN_CELL_LENGTH, WEIGHTED_EDGE } from './graph-text.ts'

interface Row {
  /** The line on which the row ends, starting at 1. */
  readonly number: number
  readonly cells: readonly string[]
}

interface Header extends Row {
  readonly separator: string
  /** The columns whose names say that they hold a source, and likewise a target. */
  readonly sources: readonly number[]
  readonly targets: readonly number[]
}

/** The names that pandas, Gephi, igraph and others give the two peers of an edge. */
const SOURCE = /^(source|from|src|(node|peer)[ _]?1)$/i
const TARGET = /^(target|to|dst|destination|(node|peer)[ _]?2)$/i

/** The separators of cells, in the order in which they are tried. A comma comes late, because it may be part of a number. */
const SEPARATORS = ['\t', ';', ',', '|', ' ']

/** The most lines with text that are searched for a header. The titles above a table take only a few. */
const MAX_TITLE_LINES = 20

/** Matches a whole number that is formatted with decimals. Three zeros are left out, because 1.000 may be a thousand. */
const WHOLE_WITH_DECIMALS = /^(\d+)[.,]00?$/

/** The pattern of what a spreadsheet writes for a failed formula, in any language: `#REF!`, `#NAME?`, `#DIV/0!`, `#N/A` or `#NV`. */
const ERROR = String.raw`#(?:[¡¿]?\p{Lu}[\p{Lu}\d/_.]{1,15}[!?]|\p{Lu}[/.]\p{Lu}|NV)`

/** Matches such an error in a cell of a row, where it must not count as a comment. */
const ERROR_CELL = new RegExp(String.raw`(?<=^|[,;|\t])${ERROR}(?=[,;|\t]| +[\d#])|(?<=[,;|\t]|^\d+ )${ERROR}$`, 'gu')

/** Matches a cell such as `#` or `#f00` behind a separator, which is no comment either. */
const HASH_CELL = /(?<=[,;|\t])#\w*(?=[,;|\t])/g

export function readGraphFile(text: string): ReadGraph {
  const lines = text.split('\n')
  const named = SEPARATOR_LINE.exec(lines[0]!)?.[1]
  const separators = named === undefined ? SEPARATORS : [named]
  const header = headerIn(lines, separators)
  if (header !== null && header.sources.length + header.targets.length > 2)
    return { fault: `line ${header.number} names several columns that may hold the peers of an edge; keep one source and one target` }
  const skipped = header?.number ?? (named === undefined ? 0 : 1)
  const body = lines.map((line, i) => (i < skipped ? '' : line.replace(ERROR_CELL, '"$&"')))
  // Under the bare header `source,target`, a line may still list several neighbours or a weight.
  const isList = header === null || (filled(header.cells).length === 2 && header.sources[0] === 0)
  if (isList) return fromList(body, separators, header !== null)
  const rows = rowsOf(body.join('\n').replace(HASH_CELL, '"$&"'), header.separator)
  return 'fault' in rows ? rows : fromColumns(rows, header)
}

/** The rows that have a cell with text. */
function rowsOf(text: string, delimiter: string): readonly Row[] | { readonly fault: string } {
  const rows: Row[] = []
  try {
    parse(text, {
      delimiter: delimiter === ' ' ? [' ', '\t'] : delimiter,
      record_delimiter: '\n',
      comment: '#',
      ltrim: true,
      relax_column_count: true,
      relax_quotes: true,
      on_record: (record, { lines }) => {
        const cells = record.map((cell) => cell.trim().replace(/^"(.*)"$/, '$1')).filter((cell) => cell !== '' || delimiter !== ' ')
        if (filled(cells).length > 0) rows.push({ number: lines, cells })
        return null
      },
    })
    return rows
  } catch (error) {
    if (!(error instanceof CsvError && error.code === 'CSV_QUOTE_NOT_CLOSED')) throw error
    const after = rows.at(-1)?.number ?? 0
    const line = 1 + text.split('\n').findIndex((one, i) => i >= after && /^[^#]*"/.test(one))
    return { fault: `line ${line} opens a quote that is never closed` }
  }
}

/** Finds the header among the lines before the first edge. */
function headerIn(lines: readonly string[], separators: readonly string[]): Header | null {
  const written = lines
    .map((text, i) => ({ number: i + 1, text }))
    .filter(({ text }) => /[^\s,;"]/.test(text) && !/^(\s+#|#(?![,;\t]))/.test(text))
  for (const [i, { number, text }] of written.slice(0, MAX_TITLE_LINES).entries()) {
    if (/^[\s,;"]*\d[^\p{L}#]*(#|$)/u.test(text)) return null
    const next = written[i + 1]?.text ?? ''
    for (const separator of separators) {
      const cells = cellsOf(text.replace(/^#/, 'number').replace(HASH_CELL, 'number'), separator)
      const columns = (name: RegExp) => cells.flatMap((cell, column) => (name.test(cell) ? [column] : []))
      const [sources, targets] = [columns(SOURCE), columns(TARGET)]
      // A leading # is the title of a column if the next line has a cell below it, and otherwise begins a comment.
      const isComment = text.startsWith('#') && cellsOf(next, separator).length !== cells.length
      // Words such as "Links from peer to peer" are a title if no numbers follow them.
      const isTitle = separator === ' ' && cells.length > 2 && !/\d/.test(next)
      if (sources.length > 0 && targets.length > 0 && !isComment && !isTitle) return { number, cells, separator, sources, targets }
    }
  }
  return null
}

function fromColumns(rows: readonly Row[], header: Header): ReadGraph {
  const columns = [...header.sources, ...header.targets]
  const last = Math.max(...columns)
  const width = filled(header.cells).length
  const lines: Line[] = []
  for (const row of rows) {
    const { number } = row
    const cells = (last === 1 && width <= 3 ? typedPeers(row, header.separator) : undefined) ?? row.cells
    const { length } = filled(cells)
    // An unquoted decimal comma, or a missing cell between spaces, would move other numbers into the peers' columns.
    const isLonger = header.separator === ',' && cells.length > header.cells.length && length > last + 1
    const mayBeShifted = header.separator === ' ' ? length !== width : isLonger
    if (length > width || (last > 1 && mayBeShifted))
      return {
        fault: `line ${number} has ${cells.length} cells and the header has ${width}; name every column, and put quotes around a cell that contains the separator`,
      }
    const peers = columns.map((column) => (cells[column] ?? '').replace(WHOLE_WITH_DECIMALS, '$1'))
    const wrong = peers.find((peer) => !/^\d*$/.test(peer))
    if (wrong !== undefined) return { fault: noPeer(number, wrong) }
    const empty = peers.indexOf('')
    if (empty >= 0) return { fault: `line ${number} has no peer in the column "${header.cells[columns[empty]!]}"` }
    lines.push({ number, text: peers.join(' ') })
  }
  const read = readGraph(lines)
  return 'fault' in read || !header.cells.some((cell) => /^weight/i.test(cell)) ? read : { ...read, weighted: true }
}

/** The two peers of a line that was typed by hand, and may use other separators than its header. */
function typedPeers({ cells }: Row, separator: string): readonly string[] | undefined {
  const text = filled(cells).join(separator)
  return ((filled(cells).length === 1 ? /^(\d+)[\s,;:-]+(\d+)$/.exec(text) : null) ?? WEIGHTED_EDGE.exec(text))?.slice(1, 3)
}

/** Reads lines whose columns have no names, each with a separator of its own. A decimal comma in a third cell is a weight's. */
function fromList(body: readonly string[], separators: readonly string[], hasHeader: boolean): ReadGraph {
  const rows = body.flatMap((text, i) => {
    const bare = text.replace(/"[^"]*"|#.*/g, (part) => (part.startsWith('#') ? '' : 'x')).replace(/\{.*/, '')
    const inner = bare.replace(/^[\s,;]+|(?<![\s,;])[\s,;]+$/g, '')
    const separator = separators.find((one) => inner.includes(one)) ?? separators.find((one) => bare.includes(one)) ?? ' '
    const cells = cellsOf(text, separator)
    return cells.length === 0 ? [] : [{ number: i + 1, cells, separator }]
  })
  const lines: Line[] = []
  for (const { separator, ...row } of rows) {
    const cells = row.cells.filter((cell) => cell !== '')
    const error = cells.find((cell) => cell.startsWith('#'))
    if (error !== undefined) return { fault: noPeer(row.number, error) }
    if (separator !== ' ' && cells.length > 1 && cells.slice(0, 2).every((cell) => WHOLE_WITH_DECIMALS.test(cell)))
      for (const i of [0, 1]) cells[i] = cells[i]!.replace(WHOLE_WITH_DECIMALS, '$1')
    const decimal = separator === ' ' ? undefined : cells.slice(2).find((cell) => DECIMAL_COMMA.test(cell))
    if (decimal !== undefined && cells.length > 3)
      return {
        fault: `line ${row.number} has "${decimal.slice(0, SHOWN_CELL_LENGTH)}", which can be a weight or two neighbours; name the columns in a first line, as in "source;target;weight"`,
      }
    if (decimal !== undefined) cells[2] = decimal.replaceAll('.', '').replace(',', '.')
    lines.push({ number: row.number, text: cells.join(', '.includes(separator) ? separator : ';').replace(/(?<![\s,;])[\s,;]+$/, '') })
  }
  const inCells = rows.filter(({ separator }) => separator !== ' ')
  return readGraph(lines, emptyPeerIn(inCells, hasHeader))
}

/**
 * Finds a row whose source or target is an empty cell. A table without a header may begin in any column. If it is a list of neighbours,
 * which has more than two columns, a peer may also stand alone in its row.
 */
function emptyPeerIn(all: readonly Row[], hasHeader: boolean): string | undefined {
  const rows = all
    .map((row) => ({ ...row, first: row.cells.findIndex((cell) => cell !== '') }))
    .filter(({ cells, first }) => /^\d[\d.,]*$/.test(cells[first]!))
  const source = hasHeader ? 0 : rows.reduce((least, { first }) => Math.min(least, first), Number.POSITIVE_INFINITY)
  const isEdgeList = hasHeader || rows.every(({ cells }) => filled(cells).length <= source + 2)
  for (const { number, cells, first } of rows) {
    if (first > source) return `line ${number} has no peer in the column of the source`
    if (cells[source + 1] === '' && (isEdgeList || filled(cells).length > source + 1))
      return `line ${number} has no peer in the column of the target`
  }
  return undefined
}

/** The cells without the empty ones at the end. */
function filled(cells: readonly string[]): readonly string[] {
  return cells.slice(0, cells.findLastIndex((cell) => cell !== '') + 1)
}

function cellsOf(line: string, separator: string): readonly string[] {
  const rows = rowsOf(line, separator)
  return 'fault' in rows ? [line] : (rows[0]?.cells ?? [])
}

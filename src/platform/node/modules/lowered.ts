/**
 * Node 26 strips types but no longer transforms TypeScript. This module rewrites the two constructs that environments commonly use, enums
 * and parameter properties, into TypeScript that only needs stripping. Line numbers are preserved. Anything that it does not recognise is
 * left for Node to refuse.
 *
 * No library fits: amaro would nearly double the package's size, and sucrase silently drops namespaces and gives some string enums extra
 * members.
 */

interface Edit {
  readonly from: number
  readonly to: number
  readonly text: string
}

type Span = readonly [from: number, to: number]

const COMMENT_OR_STRING = /\/\/.*|\/\*[\s\S]*?\*\/|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\[\s\S]|[^`\\])*`/g
const ENUM = /(?<![\w$.])(declare\s+)?(?:const\s+)?enum\s+([\p{ID_Continue}$]+)\s*\{/gu
const MEMBER = /^(\s*)([\p{ID_Continue}$]+|'_*'|"_*")\s*(=)?/u
const CONSTRUCTOR = /(?<![\w$.])constructor\s*\(/g
const PROPERTY = /^(\s*)((?:(?:public|protected|private|override|readonly)\s+)+)([\p{ID_Continue}$]+)\s*(?:[?:=]|$)/u

export function lowered(source: string): string {
  const code = masked(source)
  const edits = [
    ...[...code.matchAll(ENUM)].flatMap((found) => (found[1] === undefined ? enumEdits(source, code, found) : [])),
    ...[...code.matchAll(CONSTRUCTOR)].flatMap((found) => propertyEdits(code, found.index + found[0].length)),
  ]
  return edits
    .sort((a, b) => b.from - a.from || b.to - a.to)
    .reduce((text, edit) => text.slice(0, edit.from) + edit.text + linesOf(text.slice(edit.from, edit.to)) + text.slice(edit.to), source)
}

/** Returns a text of the same length, in which comments are replaced by spaces and the contents of strings by underscores. */
function masked(source: string): string {
  return source.replace(COMMENT_OR_STRING, (text) =>
    text.startsWith('/') ? ' '.repeat(text.length) : text[0] + '_'.repeat(text.length - 2) + text[0],
  )
}

function linesOf(text: string): string {
  return text.replace(/[^\n]/g, '')
}

/**
 * The edits that turn an enum into an object. Each member's initialiser stays in place, and code is inserted around it. Members that other
 * members refer to also become constants.
 */
function enumEdits(source: string, code: string, found: RegExpExecArray): Edit[] {
  const name = found[2]!
  const { items, end } = listAt(code, found.index + found[0].length)
  const members = items.flatMap(([from, to]) => {
    const [whole, blank = '', written = '', hasValue] = MEMBER.exec(code.slice(from, to)) ?? []
    if (whole === undefined) return []
    const key = source.slice(from + blank.length).slice(0, written.length)
    return [{ key, hasValue, from: from + blank.length, valueFrom: from + whole.length, to }]
  })
  const named = members.flatMap(({ valueFrom, to }) => source.slice(valueFrom, to).match(/(?<![\w$.'"])[\p{ID_Continue}$]+/gu) ?? [])
  const edits = members.flatMap(({ key, hasValue, from, valueFrom, to }) => {
    const text = /^['"]/.test(key) ? key : `'${key}'`
    const constant = named.includes(key) && key !== name ? ` const ${key} = $value;` : ''
    const after = `); ${name}[${text}] = $value; if (typeof $value !== 'string') ${name}[$value] = ${text};${constant}`
    return [
      { from, to: valueFrom, text: hasValue === undefined ? '$value = ($value + 1' : '$value = (' },
      { from: to, to: to === end ? to : to + 1, text: after },
    ]
  })
  return [
    { from: found.index, to: found.index + found[0].length, text: `const ${name} = ((${name}) => { let $value = -1;` },
    ...edits,
    { from: end, to: end + 1, text: `return ${name} })({});` },
  ]
}

/**
 * The edits for the constructor whose parameter list begins at `from`. Parameter properties are assigned at the start of the body, or after
 * `super(...)`.
 */
function propertyEdits(code: string, from: number): Edit[] {
  const { items, end } = listAt(code, from)
  const properties = items.flatMap(([start, to]) => {
    const [, blank = '', modifiers = '', name] = PROPERTY.exec(code.slice(start, to)) ?? []
    return name === undefined ? [] : [{ name, from: start + blank.length, to: start + blank.length + modifiers.length, text: '' }]
  })
  const opening = /^\)\s*\{/.exec(code.slice(end))
  if (properties.length === 0 || opening === null) return []
  const body = end + opening[0].length
  const parent = /(?<![\w$.])super\s*\(/.exec(code.slice(body, listAt(code, body).end))
  const at = parent === null ? body : listAt(code, body + parent.index + parent[0].length).end + 1
  return [...properties, { from: at, to: at, text: `;${properties.map(({ name }) => `this.${name} = ${name};`).join(' ')}` }]
}

/** Splits the list that begins at `from` at its top-level commas. `end` is the position of its closing bracket. */
function listAt(code: string, from: number): { readonly items: readonly Span[]; readonly end: number } {
  const items: Span[] = []
  let [start, end, depth] = [from, from, 0]
  for (; end < code.length; end++) {
    if ('([{'.includes(code[end]!)) depth++
    else if (')]}'.includes(code[end]!) && depth-- === 0) break
    else if (code[end] === ',' && depth === 0) {
      items.push([start, end])
      start = end + 1
    }
  }
  return { items: [...items, [start, end]], end }
}

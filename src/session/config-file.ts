/** Reads the YAML settings file of `--config`. Fails with `config`, saying what is wrong and, if known, in which line. */

import { type Document, isAlias, isMap, isScalar, isSeq, LineCounter, type Pair, visit, YAMLParseError } from 'yaml'
import { readTextFile } from '../platform/node/text-file.ts'
import type { Origin } from '../settings/asked.ts'
import type { Assigned } from '../settings/assignments.ts'
import { FLAGS } from '../settings/flag-table.ts'
import { scaledIn, settingsIn } from '../settings/printed.ts'
import { isCount } from '../settings/readers.ts'
import { fromZoo } from '../settings/sb3/zoo-file.ts'
import { separatorFault } from '../settings/values.ts'
import { flag, snakeCase } from '../util/advice.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { parseBounded } from './bounded-yaml.ts'
import { type GraphNote, withPartnerGraph } from './partner-graph.ts'
import { meantPath, TAKES_PATH } from './typed-path.ts'
import { valuesOf } from './yaml-values.ts'

/** Accepts `!!float 20000`, which rl-zoo3 uses and PyYAML accepts. */
const WHOLE_FLOAT = { tag: 'tag:yaml.org,2002:float', default: true, test: /^[-+]?\d+$/, resolve: Number }

/**
 * Indents the continuation lines of a quoted `dict(...)`, which does not change its value. PyYAML accepts such lines at any indentation,
 * and rl-zoo3 relies on that, but the parser here does not accept them.
 */
function withIndentedDicts(text: string): string {
  return text.replace(/^( {0,16})\w+: "dict\([^"]*"/gm, (quoted, indent) => quoted.replaceAll('\n', `\n ${indent}`))
}

export interface ConfigFile extends Origin {
  readonly values: unknown
  /**
   * A settings file may be the saved output of `--dry-run`. These are the names of the schedules' final values, such as the final learning
   * rate, that `--dry-run` derived and the user did not give.
   */
  readonly scaled: readonly string[]
}

/**
 * Reads the settings file at `path`. `assigned` holds the command line's `--set` values, and `beside` its other flags. Both affect derived
 * values and the choice of an rl-zoo3 entry.
 */
export async function readConfigFile(
  path: string,
  assigned: Assigned = {},
  note: GraphNote = () => undefined,
  beside: Readonly<Record<string, unknown>> = {},
): Promise<ConfigFile> {
  try {
    const lineCounter = new LineCounter()
    const document = parseBounded(withIndentedDicts(await readTextFile(path)), { lineCounter, merge: true, customTags: [WHOLE_FLOAT] })
    if (document.errors.length > 0) throw document.errors[0]
    visit(document, { Pair: (_, pair) => keepAmbiguousText(pair) })
    const parsed: unknown = valuesOf(document)
    const { values, entry } = fromZoo(parsed, path, beside)
    const maps = [entry && document.get(entry.id, true), document.contents, isMap(document.contents) && document.get('set', true)]
    return {
      path,
      values: await withPartnerGraph(settingsIn(withHome(values), assigned, beside.search, beside.cooperation), note),
      entry,
      lines: Object.fromEntries(maps.flatMap((map) => linesOf(map, document, lineCounter))),
      scaled: Object.keys(scaledIn(parsed, assigned)),
    }
  } catch (error) {
    const reason = error instanceof YAMLParseError ? (error.message.split('\n')[0] ?? '').replace(/:$/, '') : messageOf(error)
    throw new GrapevineError(
      'config',
      'local',
      `Cannot read the settings in ${path === '' ? '""' : path} (${flag('config')}): ${reason}.`,
      { path },
    )
  }
}

/** Expands `~` in the settings that are paths, as on the command line. */
function withHome(values: unknown): unknown {
  if (typeof values !== 'object' || values === null || Array.isArray(values)) return values
  const expanded = (value: unknown): unknown =>
    Array.isArray(value) ? value.map(expanded) : typeof value === 'string' ? meantPath(value, process.platform) : value
  return Object.fromEntries(
    Object.entries(values).map(([key, value]) => {
      const name = snakeCase(key).replaceAll('_', '-')
      return [key, TAKES_PATH.test(`--${name} ${FLAGS[name]?.value}`) ? expanded(value) : value]
    }),
  )
}

/**
 * Keeps the text of numbers that YAML would change. YAML reads 100.000 as 100, so a flag or a count gets the text instead, as on the
 * command line, and its reader can refuse it.
 */
function keepAmbiguousText({ key, value }: Pair): void {
  if (!isScalar(value) || separatorFault(value.source) === null) return
  if (isCount(String(key)) || Object.hasOwn(FLAGS, snakeCase(String(key)).replaceAll('_', '-'))) value.value = value.source
}

/**
 * The keys of a map with their line numbers. Keys that the map merges in with `<<` come first, because the map's own keys override them.
 */
function linesOf(node: unknown, document: Document, lineCounter: LineCounter): (readonly [string, number])[] {
  if (isAlias(node)) return linesOf(node.resolve(document), document, lineCounter)
  if (isSeq(node)) return node.items.toReversed().flatMap((item) => linesOf(item, document, lineCounter))
  if (!isMap(node)) return []
  const pairs = node.items.flatMap(({ key, value }) =>
    isScalar(key) ? { name: key.source ?? '', offset: key.range?.[0] ?? 0, value } : [],
  )
  return [
    ...pairs.flatMap(({ name, value }) => (name === '<<' ? linesOf(value, document, lineCounter) : [])),
    ...pairs.map(({ name, offset }) => [name, lineCounter.linePos(offset).line] as const),
  ]
}

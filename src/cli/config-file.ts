/** Reads the file of `--config`: YAML, a map of settings. Fails with `config`, saying what and, where it is known, in which line. */

import { parse, YAMLParseError } from 'yaml'
import { readTextFile } from '../platform/node/text-file.ts'
import type { Assigned } from '../settings/assignments.ts'
import { scaledIn, settingsIn } from '../settings/printed.ts'
import { fromZoo } from '../settings/sb3/zoo-file.ts'
import { flag } from '../util/advice.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { type GraphNote, withPartnerGraph } from './partner-graph.ts'

/** `!!float 20000`, which rl-zoo3 writes and PyYAML reads. */
const WHOLE_FLOAT = { tag: 'tag:yaml.org,2002:float', default: true, test: /^[-+]?\d+$/, resolve: Number }

/** PyYAML lets a quoted `dict(` continue at any indentation, and rl-zoo3 uses that. Indenting such lines does not change the text. */
function withIndentedDicts(text: string): string {
  return text.replace(/^( {0,16})\w+: "dict\([^"]*"/gm, (quoted, indent) => quoted.replaceAll('\n', `\n ${indent}`))
}

export interface ConfigFile {
  readonly path: string
  readonly values: unknown
  /** Final values of schedules that `--dry-run` derived, and nobody gave. */
  readonly scaled: readonly string[]
}

/** `assigned`, `search`, `env`: what `--set` and these flags give on the command line, which derived values follow. */
export async function readConfigFile(
  path: string,
  assigned: Assigned = {},
  note: GraphNote = () => undefined,
  { search, env }: Readonly<Record<string, unknown>> = {},
): Promise<ConfigFile> {
  try {
    const parsed: unknown = parse(withIndentedDicts(await readTextFile(path)), {
      maxAliasCount: 100,
      merge: true,
      customTags: [WHOLE_FLOAT],
    })
    return {
      path,
      values: await withPartnerGraph(settingsIn(fromZoo(parsed, path, env), assigned, search), note),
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

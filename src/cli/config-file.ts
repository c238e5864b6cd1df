/** Reads the file of `--config`: YAML, a map of settings. Fails with `config`, saying what and, where it is known, in which line. */
import { parse, YAMLParseError } from 'yaml'
import { readTextFile } from '../platform/node/text-file.ts'
import type { Assigned } from '../settings/assignments.ts'
import { scaledIn, settingsIn } from '../settings/printed.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { type GraphNote, withPartnerGraph } from './partner-graph.ts'

export interface ConfigFile {
  readonly path: string
  readonly values: unknown
  /** Final values of schedules that `--dry-run` derived, and nobody gave. */
  readonly scaled: readonly string[]
}

/** `assigned`, `search`: what `--set` and `--search` give on the command line, which derived values follow. */
export async function readConfigFile(
  path: string,
  assigned: Assigned = {},
  note: GraphNote = () => undefined,
  search?: unknown,
): Promise<ConfigFile> {
  try {
    const parsed: unknown = parse(await readTextFile(path), { maxAliasCount: 100, merge: true })
    return {
      path,
      values: await withPartnerGraph(settingsIn(parsed, assigned, search), note),
      scaled: Object.keys(scaledIn(parsed, assigned)),
    }
  } catch (error) {
    const reason = error instanceof YAMLParseError ? (error.message.split('\n')[0] ?? '').replace(/:$/, '') : messageOf(error)
    throw new GrapevineError('config', 'local', `Cannot read the settings in ${path === '' ? '""' : path} (--config): ${reason}.`, { path })
  }
}

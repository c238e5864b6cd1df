/** Reads the file of `--config`: YAML, a map of settings. Fails with `config`, saying what and, where it is known, in which line. */

import { readTextFile } from '../node/text-file.ts'
import { settingsIn } from '../settings/printed.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'
import { withPartnerGraph } from './partner-graph.ts'

export async function readConfigFile(path: string): Promise<{ readonly path: string; readonly values: unknown }> {
  // Most daemons start without such a file.
  const { parse, YAMLParseError } = await import('yaml')
  try {
    const values = settingsIn(parse(await readTextFile(path), { maxAliasCount: 100, merge: true }))
    return { path, values: await withPartnerGraph(values) }
  } catch (error) {
    const reason = error instanceof YAMLParseError ? (error.message.split('\n')[0] ?? '').replace(/:$/, '') : messageOf(error)
    throw new GrapevineError('config', 'local', `Cannot read the settings in ${path === '' ? '""' : path} (--config): ${reason}.`, { path })
  }
}

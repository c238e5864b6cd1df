/** `--hosts FILE`: one entry per line (settings/machines/hosts.ts), `#` before a comment. Fails with `usage`, naming the file and the line. */

import { stat } from 'node:fs/promises'
import { readTextFile } from '../platform/node/text-file.ts'
import { type Host, isLocal, readHost } from '../settings/machines/hosts.ts'
import { flag } from '../util/advice.ts'
import { GrapevineError, messageOf } from '../util/errors.ts'

/** Flags, or the values of a settings file, with the entries of a hosts file in the place of its name. */
export async function withHostsFiles<Values>(values: Values): Promise<Values> {
  const { hosts } = Object(values) as { readonly hosts?: unknown }
  if (hosts === undefined) return values
  const entries = [hosts].flat().map(async (one: unknown) => (typeof one === 'string' && (await isFile(one)) ? readHostsFile(one) : [one]))
  return { ...values, hosts: (await Promise.all(entries)).flat() }
}

/** A pipe counts, and so does a missing file whose name no host has. */
async function isFile(text: string): Promise<boolean> {
  if (isLocal({ name: text })) return false
  const found = await stat(text).catch(() => null)
  return found?.isDirectory() === false || /^((\.{0,2}[\\/]|[A-Za-z]:\\)[^,]*|[\w./\\-]+\.txt)$/.test(text)
}

async function readHostsFile(path: string): Promise<Host[]> {
  const refusal = (message: string) => new GrapevineError('usage', 'local', message, { path })
  const text = await readTextFile(path).catch((error: unknown) => {
    throw refusal(`Cannot read the hosts in ${path} (${flag('hosts')}): ${messageOf(error)}.`)
  })
  return text.split('\n').flatMap((line, i) => {
    const entry = line.replace(/(^|\s)#.*/, '').trim()
    if (entry === '') return []
    const read = readHost(entry.replaceAll('\t', ' '))
    if ('fault' in read) throw refusal(`Line ${i + 1} of ${path} (${flag('hosts')}) ${read.fault}.`)
    return [read.value]
  })
}

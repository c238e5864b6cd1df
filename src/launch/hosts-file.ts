/**
 * Reads `--hosts FILE`. Entries (see settings/machines/hosts.ts) are separated by line breaks or commas, and `#` starts a comment. Fails
 * with `usage`, naming the file and the line.
 */

import { stat } from 'node:fs/promises'
import { readTextFile } from '../platform/node/text-file.ts'
import { addHosts, type Host, isLocal, readEntry } from '../settings/machines/hosts.ts'
import { flag } from '../util/advice.ts'
import { messageOf, usageError } from '../util/errors.ts'
import { SEPARATOR_LINE } from '../util/separator-line.ts'

/**
 * Matches one entry, up to the next comma. A comma inside a field's value does not count if it is in quotes, or if it lies in a path before
 * that path's last slash, as in `python=/opt/a,b/python`. Nor does a comma in the brackets of a range. The lookbehind
 * starts a path only at a field's own `=`, which keeps the time linear.
 */
const ENTRY = /(?:\[[^[\]]*\]|="[^"]*"|='[^']*'|=(?<=\s\w+=)[^\s:]*[/\\]|[^,])+/g

/** The titles that a spreadsheet or a scheduler gives a column of hosts. */
const HEADER = /^"?((host|node)[ _]?(names?|list)|hosts?|nodes|machines|servers|name|ip|(ip[ _]?)?address)"?$|^\[[a-z_]+\]$/i

/** Returns the flags or settings-file values with each hosts file's name replaced by its entries. */
export async function withHostsFiles<Values>(values: Values): Promise<Values> {
  const { hosts } = Object(values) as { readonly hosts?: unknown }
  if (hosts === undefined) return values
  const entries = [hosts].flat().map(async (one: unknown) => (typeof one === 'string' && (await isFile(one)) ? readHostsFile(one) : [one]))
  return { ...values, hosts: (await Promise.all(entries)).flat() }
}

/** Whether a value of `hosts` names a file. A pipe counts as a file, and so does a missing file whose name cannot be a host name. */
async function isFile(text: string): Promise<boolean> {
  if (isLocal({ name: text })) return false
  const found = await stat(text).catch(() => null)
  return found?.isDirectory() === false || /^((\.{0,2}[\\/]|[A-Za-z]:\\)[^,]*|[\w./\\-]+\.txt)$/.test(text)
}

async function readHostsFile(path: string): Promise<Host[]> {
  const refusal = (message: string) => usageError(message, { path })
  const text = await readTextFile(path).catch((error: unknown) => {
    throw refusal(`Cannot read the hosts in ${path} (${flag('hosts')}): ${messageOf(error)}.`)
  })
  let isFirst = true
  const hosts = new Map<string, Host>()
  for (const [i, line] of text.split('\n').entries()) {
    if (i === 0 && SEPARATOR_LINE.test(line)) continue
    const faulty = (fault: string) => refusal(`Line ${i + 1} of ${path} (${flag('hosts')}) ${fault}.`)
    const entries =
      line
        .replace(/(^|\s)#.*/, '')
        // Also remove a comment that has no space before its #, except after a field such as `python=`, whose path may contain a #.
        .replace(/^([^=#]*|[^#]*cores=\d+)#.*/, '$1')
        .replaceAll('\t', ' ')
        .match(ENTRY) ?? []
    const first = entries[0]?.trim() ?? ''
    if (isFirst && HEADER.test(first))
      throw faulty(
        `has ${first}, which may be a header or a host; put # before a header, and write a host of that name as ${first.replace(/["[\]]/g, '')}:1`,
      )
    isFirst &&= first === ''
    for (const entry of entries) {
      if (entry.trim() === '') continue
      // CSV exports put a value in quotes.
      const read = readEntry(entry.trim().replace(/^(["'])(.*?)\1/, '$2'))
      if ('fault' in read) throw faulty(read.fault)
      const odd = read.value.find(({ name }) => /[\s;"“”‘’]|^'|'$|^\d+$/.test(name))
      if (odd !== undefined) throw faulty(`has "${odd.name}", which is no host's name; write hosts as a,b:4`)
      const fault = addHosts(hosts, read.value)
      if (fault !== null) throw faulty(fault)
    }
  }
  return [...hosts.values()]
}

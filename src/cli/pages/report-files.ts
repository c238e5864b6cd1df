/** The files that `report` writes. Only a missing or empty file, or one that an earlier report wrote in the same format, is overwritten. */

import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { CURVES_HEADER } from '../../observe/reports/curves-csv.ts'
import { REPORT_GENERATOR } from '../../observe/reports/report-page.ts'
import { usageError } from '../../util/errors.ts'
import { OutputFlag } from '../output-flag.ts'
import { PICTURE_MARK } from './curves-picture.ts'

/** The number of bytes at the start of an existing file that are searched for its format's `mark`. */
const MARK_BYTES = 1_024

const FORMATS = [
  { flag: 'out', what: 'report', mark: `content="${REPORT_GENERATOR}"` },
  { flag: 'csv', what: 'table of a report', mark: CURVES_HEADER },
  { flag: 'svg', what: 'picture of a report', mark: PICTURE_MARK },
] as const

type Flag = (typeof FORMATS)[number]['flag']

interface ReportFile {
  readonly flag: Flag
  readonly path: string
  readonly output: OutputFlag
}

/** The files for the flags that have a path. Throws `usage` if one may not or cannot be written. */
export async function reportFiles(paths: Readonly<Record<Flag, string | undefined>>): Promise<ReportFile[]> {
  const files: ReportFile[] = []
  for (const { flag, what, mark } of FORMATS) {
    const path = paths[flag]
    if (path === undefined) continue
    const same = files.find((file) => resolve(file.path) === resolve(path))
    if (same) throw usageError(`--${same.flag} and --${flag} both name ${resolve(path)}; give each its own file.`)
    const output = new OutputFlag(`the ${what}`, `--${flag}`, path)
    const before = await beginningOf(path, output)
    if (before && !before.includes(mark))
      throw usageError(`${resolve(path)} is there already and is no ${what}; name another file with --${flag}.`)
    await output.check()
    files.push({ flag, path, output })
  }
  return files
}

/** The first MARK_BYTES bytes of a file, or null if it does not exist or is a pipe or a device, which must not be read. */
async function beginningOf(path: string, output: OutputFlag): Promise<string | null> {
  try {
    const found = await stat(path)
    if (!found.isFile() && !found.isDirectory()) return null
    return String(await buffer(createReadStream(path, { start: 0, end: MARK_BYTES - 1 })))
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return null
    throw output.failure(error)
  }
}

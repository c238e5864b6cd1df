/** The files that a comparison writes. */
import { resolve } from 'node:path'
import { PICTURE_MARK } from '../../observe/comparison/picture.ts'
import type { Given } from '../../sim/compare/grid.ts'
import { type OutputFlag, outputFlags } from '../output-flag.ts'

const DEFAULT_FILE = 'compare.jsonl'

const KINDS = {
  csv: { what: 'table of a comparison', mark: /^env,algo,.*(seed,source,reason,steps,return|peers,seed,steps,[\w ]+)\n/ },
  svg: { what: 'picture by Grapevine', mark: PICTURE_MARK },
}

/** The results file, and the outputs that were asked for. Throws `usage` if an output may not or cannot be written. */
export async function filesOf(
  given: Given,
): Promise<{ readonly file: string; readonly outputs: Partial<Record<'csv' | 'svg', OutputFlag>> }> {
  const outputs = await outputFlags(KINDS, given, { results: resultsFileOf(given) })
  return { file: resultsFileOf(given), outputs }
}

export function resultsFileOf(given: Given): string {
  return String(given.results ?? DEFAULT_FILE)
}

/** The absolute path of the folder beside the results file, which has the runs' data folders and the records of their tasks. */
export function runsFolderOf(given: Given): string {
  return resolve(`${resultsFileOf(given).replace(/\.jsonl$/, '')}-runs`)
}

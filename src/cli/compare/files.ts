/** The files that a comparison writes. */
import { resolve } from 'node:path'
import type { Given } from '../../sim/compare/grid.ts'
import { flag } from '../../util/advice.ts'
import { OutputFlag } from '../output-flag.ts'

const DEFAULT_FILE = 'compare.jsonl'

/** The results file, and the outputs that were asked for. Throws `usage` if an output cannot be written. */
export async function filesOf(
  given: Given,
): Promise<{ readonly file: string; readonly outputs: Partial<Record<'csv' | 'svg', OutputFlag>> }> {
  const outputs = {
    ...(given.csv !== undefined && { csv: new OutputFlag('the table', flag('csv'), String(given.csv)) }),
    ...(given.svg !== undefined && { svg: new OutputFlag('the picture', flag('svg'), String(given.svg)) }),
  }
  for (const output of Object.values(outputs)) await output.check()
  return { file: resultsFileOf(given), outputs }
}

export function resultsFileOf(given: Given): string {
  return String(given.results ?? DEFAULT_FILE)
}

/** The absolute path of the folder beside the results file, which has the runs' data folders and the records of their tasks. */
export function runsFolderOf(given: Given): string {
  return resolve(`${resultsFileOf(given).replace(/\.jsonl$/, '')}-runs`)
}

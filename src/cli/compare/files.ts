/** The files that a comparison writes. */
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
  return { file: String(given.results ?? DEFAULT_FILE), outputs }
}

/** Whether a line of the results file is the result of a run. Ordinary and simulated runs may share a file. */
export function isResult(value: object): boolean {
  return 'cell' in value && 'curve' in value
}

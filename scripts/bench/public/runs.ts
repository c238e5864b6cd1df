/** The runs of a study that a Python script measures, and those that are stored because they take long. */
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { scratchFolder } from '../../../test/support/scratch.ts'
import { useBuiltPackage } from '../python/package.ts'
import type { Result } from '../runner/study.ts'

/** The figures of the run with the arguments `words`, if stored.jsonl in `folder` has them. */
export function storedFigures(folder: string, words: readonly string[]): Result['figures'] | undefined {
  const lines = readFileSync(join(folder, 'stored.jsonl'), 'utf8').split('\n').filter(Boolean)
  return lines.map((line) => JSON.parse(line)).find(({ run }) => run === words.join(' '))?.figures
}

/** Runs `script` with the built package and with one thread for its libraries, and returns the JSON of its last line. */
export async function runPython(python: string, script: string, words: readonly string[]): Promise<Result['figures']> {
  await useBuiltPackage()
  const env = { ...process.env, OMP_NUM_THREADS: '1', MKL_NUM_THREADS: '1', OPENBLAS_NUM_THREADS: '1' }
  const { stdout } = await promisify(execFile)(python, [script, ...words], { cwd: scratchFolder(), env })
  return JSON.parse(stdout.split('\n').findLast((line) => line.startsWith('{'))!)
}

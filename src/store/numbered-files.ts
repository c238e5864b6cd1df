/**
 * Names and lists the numbered files of runs in a subfolder of the data folder. Names have the form NUMBER-RUN.ENDING, and a later file has
 * a higher number.
 */
import type { Storage } from '../ports/storage.ts'

/** Digits of a run's id in the names of its files. */
const RUN_DIGITS = 16

export interface Numbered {
  readonly name: string
  readonly number: number
  /** First digits of the run's id. */
  readonly run: string
}

/** The prefix of a run's id (in hex) that identifies the run in file names. */
export function digitsOf(run: string): string {
  return run.slice(0, RUN_DIGITS)
}

/** Lists the matching files, newest first. `ending` must consist of letters only. */
export async function listNumbered(storage: Storage, folder: string, ending: string): Promise<readonly Numbered[]> {
  const pattern = new RegExp(`^(\\d{1,15})-([0-9a-f]{${RUN_DIGITS}})\\.${ending}$`)
  const found: Numbered[] = []
  for (const file of await storage.list(folder)) {
    const [, number, run] = pattern.exec(file) ?? []
    if (number !== undefined && run !== undefined) found.push({ name: `${folder}/${file}`, number: Number(number), run })
  }
  return found.sort((a, b) => b.number - a.number)
}

/** The name for the next file of the run `digits`. `all` must list the folder's existing files, newest first. */
export function nextName(all: readonly Numbered[], folder: string, digits: string, ending: string): string {
  return numberedName(folder, (all[0]?.number ?? 0) + 1, digits, ending)
}

export function numberedName(folder: string, number: number, digits: string, ending: string): string {
  return `${folder}/${String(number).padStart(8, '0')}-${digits}.${ending}`
}

/** Keeps each comparison of ordinary runs beside their data folders, so that a report of those folders shows the same settings and ranking. */
import { basename } from 'node:path'
import { folderStorage } from '../../platform/node/storage.ts'
import type { Entry } from '../../sim/compare/rankings.ts'
import { parsedJson } from '../../util/json.ts'

/** The dot keeps it out of `compare-runs/*`. */
const FOLDER = '.comparisons'

export interface StoredComparison {
  readonly title: string
  /** Their `dataDir` is only the folder's name, so the whole can be moved. */
  readonly entries: readonly Entry[]
}

/** The comparisons whose runs lie in `folder`, the latest first. A damaged file is left out, and its runs are then reported as any others. */
export async function storedComparisons(folder: string): Promise<(StoredComparison & { readonly name: string })[]> {
  const storage = folderStorage(folder)
  const names = (await storage.list(FOLDER).catch(() => [])).map((name) => `${FOLDER}/${name}`)
  const read = async (name: string) => ({ ...Object(parsedJson(await storage.read(name))), name })
  return (await Promise.all(names.toReversed().map(read))).filter(({ entries }) => Array.isArray(entries))
}

/**
 * Returns a function that stores the present state of `runs`. That takes the place of any earlier comparison whose runs are all among them,
 * such as the same one before Ctrl-C.
 */
export async function comparisonKeeper(folder: string, title: string, runs: readonly Entry[]): Promise<() => Promise<void>> {
  const [storage, earlier] = [folderStorage(folder), await storedComparisons(folder)]
  const name = `${FOLDER}/${String((Number.parseInt(basename(earlier[0]?.name ?? ''), 10) || 0) + 1).padStart(6, '0')}.json`
  const keep = () => {
    const entries = runs.map(({ cell, algorithm, dataDir, result, failure, failsOnFresh }) => ({
      ...{ cell, algorithm, dataDir: basename(dataDir), policyFile: '', exportCommand: '', failure, failsOnFresh },
      result: result && { ...result, curve: [], warnings: [] },
    }))
    return storage.write(name, new TextEncoder().encode(JSON.stringify({ title, entries })))
  }
  await keep()
  const folders = new Set(runs.map(({ dataDir }) => basename(dataDir)))
  for (const one of earlier) if (one.entries.every(({ dataDir }) => folders.has(dataDir))) await storage.remove(one.name)
  let last = Promise.resolve()
  return () => (last = last.then(keep, keep))
}

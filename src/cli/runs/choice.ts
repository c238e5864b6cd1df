/** Resolves paths and `--run` values to runs. Fails with `usage`; for an unknown or ambiguous run, the message lists the candidates. */

import { plural } from '../../observe/format.ts'
import { withTilde } from '../../platform/node/data-folder.ts'
import type { RunAt } from '../../ports/hosts.ts'
import type { Output } from '../../session/io.ts'
import { digitsOf } from '../../store/numbered-files.ts'
import { GrapevineError, usageError } from '../../util/errors.ts'
import { commandLine } from '../../util/shell/command.ts'
import { MAX_CANDIDATE_RUNS } from '../limits.ts'
import { defaultPlace, type ListedRun, type Listing, listRuns } from './listing.ts'
import { problemLine, runTable, shortRun } from './texts.ts'

/**
 * Returns one run for each name or id in `wanted`, found in `paths` or else in the default folders. A path that holds none of the wanted
 * runs adds its latest run to the result.
 */
export async function chosenRuns(paths: readonly string[], wanted: readonly string[], err: Pick<Output, 'write'>): Promise<RunAt[]> {
  if (wanted.length === 0) return paths.map((path) => ({ path, run: '' }))
  const listing = await listRuns(paths)
  const found = wanted.map((word) => oneRun(word, listing, paths, err))
  const unused = []
  for (const path of paths.length > 1 ? paths : []) {
    const { runs } = await listRuns([path])
    if (!runs.some(({ folder }) => found.some((one) => one.folder === folder))) unused.push({ path, run: '' })
  }
  return [...found.map(({ folder, run }) => ({ path: folder, run })), ...unused]
}

/**
 * Finds the run that `word` names. An exact name takes precedence over an id prefix. If several folders hold the run, the folder of the
 * peer that created the run is chosen.
 */
function oneRun(word: string, listing: Listing, paths: readonly string[], err: Pick<Output, 'write'>): ListedRun {
  if (word === '') throw usage("--run needs a run's name or the first digits of its id; grapevine runs lists them.")
  const named = listing.runs.filter(({ name }) => name === word)
  const matches = named.length > 0 ? named : listing.runs.filter(({ run }) => run.startsWith(word.toLowerCase()))
  const ids = new Set(matches.map(({ run }) => run))
  if (ids.size > 1) throw usage(`--run ${word} fits ${plural(ids.size, 'run')}; give the id of one:`, ...candidates(matches, paths))
  const [taken, ...others] = matches.toSorted((a, b) => Number(a.joined) - Number(b.joined) || b.steps - a.steps)
  if (taken === undefined) throw unknown(word, listing, paths)
  if (others.length > 0)
    err.write(
      `grapevine: Run ${shortRun(taken.run)} is in ${matches.length} data folders, and ${withTilde(taken.folder)} is taken; name another to use its peer.\n`,
    )
  return taken
}

function unknown(word: string, { runs, problems }: Listing, paths: readonly string[]): GrapevineError {
  const damaged = problems.find(({ run }) => run?.startsWith(digitsOf(word.toLowerCase())))
  if (damaged !== undefined) return new GrapevineError('bad_checkpoint', 'local', problemLine(damaged))
  const where = paths.length === 0 ? `the default folders of ${withTilde(defaultPlace())}` : paths.join(', ')
  const advice = runs.length === 0 ? 'name the data folder that holds it.' : 'give the id or name of one of these, or another data folder:'
  return usage(`There is no run ${word} in ${where}; ${advice}`, ...candidates(runs, paths), ...problems.map(problemLine))
}

function candidates(runs: readonly ListedRun[], paths: readonly string[]): string[] {
  if (runs.length === 0) return []
  const more = runs.length - MAX_CANDIDATE_RUNS
  const rest = more > 0 ? [`and ${more} more, which ${commandLine(['runs', ...paths])} lists`] : []
  return [...runTable(runs.slice(0, MAX_CANDIDATE_RUNS)), ...rest]
}

function usage(...lines: readonly string[]): GrapevineError {
  return usageError(lines.join('\n'))
}

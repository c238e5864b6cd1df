/**
 * Describes how the local files of an environment differ from a run's. The run's file names are only compared and shown,
 * never opened.
 */
import type { ListedFiles, StatedEnvironment } from '../../../ports/files.ts'
import { changedBetweenForms } from '../../../util/class-and-file.ts'
import { SHOWN_NAMES_MAX } from './limits.ts'

export interface FileDifference {
  readonly changed: readonly string[]
  /** Files that the run lists and the local environment does not use. */
  readonly missing: readonly string[]
  readonly extra: readonly string[]
}

/**
 * A local file with another name but the same content counts as unchanged. So a file that is passed to the environment as an argument may
 * have another name on each machine.
 */
export function fileDifference(run: ListedFiles['digests'], here: ListedFiles['digests']): FileDifference {
  const [theirs, ours] = [new Map(run), new Map(here)]
  const changed = run.filter(([name, digest]) => (ours.get(name) ?? digest) !== digest).map(([name]) => name)
  const extra = here.filter(([name]) => !theirs.has(name))
  const missing: string[] = []
  for (const [name, digest] of run.filter(([one]) => !ours.has(one))) {
    const renamed = extra.findIndex(([, other]) => other === digest)
    if (renamed === -1) missing.push(name)
    else extra.splice(renamed, 1)
  }
  return { changed, missing, extra: extra.map(([name]) => name) }
}

/**
 * How the files of listed folders differ. Only the top-level folders that both sides have are compared, because a variable may name another
 * place for a folder on each machine, and a folder that is being written has no digests.
 */
export function listedDifference(run: ListedFiles['digests'], here: ListedFiles['digests']): FileDifference {
  const folderOf = (name: string) => /^(?:\.\.\/)*[^/]+(?=\/)/.exec(name)?.[0] ?? ''
  const within = (own: ListedFiles['digests'], other: ListedFiles['digests']) => {
    const folders = new Set(other.map(([name]) => folderOf(name)))
    return own.filter(([name]) => folders.has(folderOf(name)))
  }
  return fileDifference(within(run, here), within(here, run))
}

/** One clause of a message for each kind of difference. Empty if the files are the same. */
export function fileClauses({ changed, missing, extra }: FileDifference): string[] {
  const clause = (names: readonly string[], one: string, many: string) =>
    names.length === 0 ? [] : [`${shownNames(names)} ${names.length === 1 ? one : many}`]
  return [
    ...clause(changed, "differs from the run's copy", "differ from the run's copies"),
    ...clause(missing, "is among the run's files but not used here", "are among the run's files but not used here"),
    ...clause(extra, "is used here but not among the run's files", "are used here but not among the run's files"),
  ]
}

/**
 * Returns one clause of a message for each way in which the environment's code differs from the code that was trained on. Files are
 * compared one by one if both sides have a file list.
 */
export function codeClauses(trained: StatedEnvironment, here: StatedEnvironment): string[] {
  const changed = changedBetweenForms(trained, here)
  if (changed !== null) return fileClauses({ changed, missing: [], extra: [] })
  if (trained.id !== here.id) return [`the environment is ${here.id} here and was ${trained.id} in training`]
  if (trained.files !== undefined && here.files !== undefined) return fileClauses(fileDifference(trained.files.digests, here.files.digests))
  if (trained.version === here.version) return []
  // A run without a file list, such as one of a single file, has only one digest over all its files.
  const names = here.files?.digests.map(([name]) => name) ?? []
  if (names.length > 0) return [`${names.length === 1 ? '' : 'at least one of '}${shownNames(names)} differs from the run's copy`]
  return [`${here.id} has changed: it is version ${here.version} here and was ${trained.version} in training`]
}

export function shownNames(names: readonly string[]): string {
  const more = names.length - SHOWN_NAMES_MAX
  return more > 0 ? `${names.slice(0, SHOWN_NAMES_MAX).join(', ')} and ${more} more` : names.join(', ')
}

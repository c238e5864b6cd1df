/** Checks whether the local environment is the same as the run's: its arguments, its files or else its version, and its spaces. */

import type { Options } from '../../envs/contract/options/options.ts'
import { rangesOf } from '../../envs/contract/options/ranges.ts'
import type { EnvironmentSpec } from '../../envs/contract/types.ts'
import { comparableOptions, optionsHere } from '../../envs/identity/arguments/arguments.ts'
import { withoutKinds } from '../../envs/identity/arguments/kinds.ts'
import { asStoredRead } from '../../envs/identity/arguments/upgrade-arguments.ts'
import { type FileDifference, fileClauses, fileDifference, shownNames } from '../../envs/identity/files/difference.ts'
import { listFiles } from '../../envs/identity/files/listing.ts'
import { dataCovered, hasVersion, withCurrentDigest } from '../../envs/identity/files/upgrade-versions.ts'
import { isDigest, sealedNames } from '../../envs/identity/privacy/arguments.ts'
import { lentName, sourceOf } from '../../envs/identity/source.ts'
import { clausesOf, type Difference, differencesOf } from '../../envs/rehearsal/fit/fit.ts'
import { asBeforeMove } from '../../envs/rehearsal/fit/moved.ts'
import { probeSpaces } from '../../envs/rehearsal/fit/spaces.ts'
import { asTrained } from '../../envs/rehearsal/fit/upgrade-players.ts'
import type { ListedFiles, Origin, StatedEnvironment } from '../../ports/files.ts'
import type { CommandSettings } from '../../settings/machines/commands.ts'
import { orSuccessor } from '../../settings/machines/successor.ts'
import { byCaller, flagsText } from '../../util/advice.ts'
import { changedBetweenForms, isOtherForm, unlistedByForm } from '../../util/class-and-file.ts'
import { listed } from '../../util/listed.ts'
import { sortedJson } from '../../util/sorted-json.ts'
import { digestsIn, filesOf, withDigests } from '../../wire/edit.ts'
import type { Manifest } from '../../wire/manifest.ts'
import type { ChangedFiles } from '../run/run.ts'

/**
 * The kinds of difference that keep a peer out of a run. Observation bounds may differ, because they vary between versions of Gymnasium.
 */
const REFUSED: readonly Difference['kind'][] = ['argument', 'padding', 'misfit', 'form', 'more masks', 'time limit']

const SINCE_CREATION = 'since this run was created'

interface EnvironmentFault {
  readonly reason: string
  /** True if the files or the version differ, and false if the arguments or the spaces do. */
  readonly isInFiles: boolean
}

/**
 * Returns null if the environments match, and otherwise a message with the difference and how to fix it. `stored` is true if the manifest
 * comes from this machine's data folder. Throws what `listFiles` and the environment throw.
 */
export function environmentFault(
  manifest: Manifest,
  here: EnvironmentSpec,
  settings: CommandSettings,
  stored: boolean,
): EnvironmentFault | null {
  const run = manifest.environment
  const fault = (changes: Partial<StatedEnvironment>, files: readonly string[] = []): string | null => {
    const clauses = clausesOf(differencesOf(run, { ...run, ...changes }), REFUSED)
    return clauses.length === 0
      ? null
      : `${[...clauses, ...fileClauses({ changed: files, missing: [], extra: [] })].join('; ')}; give the environment as the run has it${orNewRun(manifest, settings, stored)}`
  }
  const { typed, given } = givenArguments(run, here, settings, stored)
  const files = Object.keys(given).flatMap((name) => (isDigest(given[name]) && given[name] !== run.options[name] ? `${typed[name]}` : []))
  const found = (reason: string | null, isInFiles: boolean) => (reason === null ? null : { reason, isInFiles })
  const ofCode = (): string | null => {
    const { evidence = null, remedy } = codeFault(manifest, here, settings, stored ? SINCE_CREATION : null) ?? {}
    return remedy === undefined ? evidence : `${evidence}; ${remedy}${orNewRun(manifest, settings, stored)}`
  }
  return (
    found(fault({ options: { ...run.options, ...given } }, files), files.length > 0) ??
    found(ofCode(), true) ??
    (run.spaces === undefined ? null : found(fault(probeSpaces(run.id, asTrained(run, optionsHere(run, typed)))), false))
  )
}

/** The environment's arguments as this machine's user `typed` them, and those of them that are compared, as the run would state them. */
function givenArguments(run: StatedEnvironment, here: EnvironmentSpec, settings: CommandSettings, stored: boolean) {
  const typed = sourceOf(run.id).inPython ? settings.environmentOptions : withoutKinds(settings.environmentOptions)
  // Two kinds of argument are not compared: ranges to sample from, which each peer may choose, and defaults that the run does not list.
  const isDefault = (name: string) =>
    withoutKinds(typed[name]) === (name === 'maxEpisodeSteps' ? here.maxEpisodeSteps : here.options?.[name]?.initial)
  const compared = Object.entries(typed).filter(([name]) => !(name in rangesOf(typed)) && (name in run.options || !isDefault(name)))
  const own = asStoredRead(run.options, Object.fromEntries(compared))
  const given = comparableOptions(run.options, run.id, stored ? asBeforeMove(run, own, here, optionsHere(run, typed)) : own)
  return { typed, given }
}

/**
 * How the files of a stored run's environment have changed, those that its arguments name included. Undefined if they have not, or if the
 * change is no edit: a built-in environment has another version, or a class was given other numbers. `isEdited` is true if `manifest`
 * includes an earlier edit.
 */
export function changedFiles(
  manifest: Manifest,
  here: EnvironmentSpec,
  settings: CommandSettings,
  isEdited: boolean,
): ChangedFiles | undefined {
  const run = manifest.environment
  const origin = statedOrigin(here)
  if (['builtin', 'program'].includes(sourceOf(run.id).kind)) return undefined
  const { typed, given } = givenArguments(run, here, settings, true)
  const edited = Object.keys(given).filter((name) => hasOtherFiles(run.options[name], given[name]))
  const options = { ...run.options, ...Object.fromEntries(edited.map((name) => [name, given[name]])) }
  const since = isEdited ? 'since the last edit was accepted' : SINCE_CREATION
  const ofCode = codeFault(manifest, here, settings, since, options)
  if (ofCode?.isUncompared || (ofCode === null && edited.length === 0)) return undefined
  if (clausesOf(differencesOf(run, { ...run, origin }), ['argument']).length > 0) return undefined

  const local = optionsHere(run, settings.environmentOptions)
  const spaces = run.spaces && probeSpaces(run.id, asTrained(run, optionsHere(run, typed))).spaces
  const ofArguments = edited.map((name) => `the file of ${byCaller({ shell: `option env.${name}`, python: name })} has changed ${since}`)
  const ofLimit = clausesOf(differencesOf(run, { ...run, spaces }), ['time limit'])
  const stated = { id: run.id, options, origin, spaces, ...dataCovered(here), ...statedFiles(here, local, settings, run.files?.excluded) }
  return {
    evidence: [ofCode?.evidence ?? [], ofArguments, ofLimit].flat().join('; '),
    remedy: ofCode?.remedy ?? 'undo that change',
    files: filesOf(stated),
  }
}

/** Whether two values of an argument differ, but only in the contents of the files that they name. */
function hasOtherFiles(before: unknown, now: unknown): boolean {
  const digests = digestsIn(now)
  return String(digestsIn(before)) !== String(digests) && sortedJson(withDigests(before, digests)) === sortedJson(now)
}

/** The version and the files of `here`, as a new run would state them. What the run has `excluded` stays excluded. */
function statedFiles(
  here: EnvironmentSpec,
  options: Options,
  settings: CommandSettings,
  excluded: readonly string[] = [],
): Pick<StatedEnvironment, 'version' | 'files'> {
  const listing = listFiles(here, options, settings, excluded)
  if (listing === null || (listing.isSingle && excluded.length === 0)) return { version: listing?.version ?? here.version }
  const all = [...new Set([...excluded, ...(listing.files.excluded ?? [])])]
  return { version: listing.version, files: { ...listing.files, ...(all.length > 0 && { excluded: all }) } }
}

/** Returns null unless the user gave a private argument that is not the run's. `manifest` has a seal for each argument that nothing matched. */
export function sealedFault(manifest: Manifest, settings: CommandSettings, stored: boolean): string | null {
  const names = sealedNames(manifest.environment.options).filter((name) => name in settings.environmentOptions)
  if (names.length === 0) return null
  const options = listed(names.map((name) => byCaller({ shell: `option env.${name}`, policy: name })))
  const are = names.length === 1 ? 'is' : 'are'
  return `${options} ${are} not the same here as in the run, which keeps its text arguments private; give the environment as the run has it${orNewRun(manifest, settings, stored)}`
}

/** Undefined unless `train` was given the environment as code. */
export function statedOrigin({ origin, files }: EnvironmentSpec): Origin | undefined {
  return origin ?? files?.origin?.()
}

function orNewRun(manifest: Manifest, settings: CommandSettings, stored: boolean): string {
  return stored ? orSuccessor(settings, manifest) : ''
}

/** Two clauses of a message. There is no `remedy` if the environment has no file that the user could put back. */
interface CodeFault {
  readonly evidence: string
  readonly remedy?: string
  /** Set if some files cannot be compared, which is no edit. */
  readonly isUncompared?: true
}

/** `since` is null for a run that is joined. `given` has the run's arguments with the digests that their files have here. */
function codeFault(
  manifest: Manifest,
  here: EnvironmentSpec,
  settings: CommandSettings,
  since: string | null,
  given = manifest.environment.options,
): CodeFault | null {
  const { id, version, files } = withCurrentDigest(manifest.environment, here)
  const module = settings.modules.find((own) => own.version === here.version)
  const options = optionsHere(manifest.environment, settings.environmentOptions)
  const listing = files === undefined ? null : listFiles(here, options, settings, files.excluded)
  const what = `the files of environment ${id} ${since === null ? 'are not the same here' : `have changed ${since}`}`
  const filesFault = (difference: FileDifference): CodeFault | null => {
    const clauses = fileClauses(difference)
    return clauses.length === 0
      ? null
      : { evidence: `${what}: ${clauses.join(', and ')}`, remedy: advice(difference, files, listing?.files, since !== null) }
  }
  const run = { ...manifest.environment, files: { digests: withoutArguments(files, manifest.environment.options) } }
  const local = { id, version: here.version, origin: statedOrigin(here), files: listing?.files }
  if (isOtherForm(run, local))
    return filesFault({ changed: changedBetweenForms(run, local)!, missing: [], extra: [] }) ?? formFault(run, local)
  // An environment registered through the library has no file list, so only its version is compared, unless the run used `--include`.
  if (files !== undefined && (listing !== null || files.included !== undefined)) {
    const fault = filesFault(fileDifference(run.files.digests, withoutArguments(listing?.files, given)))
    // `named` is the file given to `--env`. If it was among the compared files, the version need not be compared too.
    if (fault !== null || listing?.named != null) return fault
  }
  if (hasVersion(here, version)) return null
  const versions = `environment ${id} is version ${version} there and ${here.version} here`
  if (module === undefined) return { evidence: versions }
  // The wording depends on whether the user came from the command line, TypeScript or Python.
  const code = byCaller({
    shell: `${module.file}, or a file that it imports,`,
    typescript:
      lentName(module.file) === null ? `${module.file}, or a file that it imports,` : `the code of ${module.file}, or a file that it uses,`,
    python: `${module.file} (its code, or a value or file that it uses)`,
  })
  if (since !== null) return { evidence: `${code} has changed ${since}`, remedy: 'put it back' }
  return { evidence: `${byCaller({ shell: `${versions}: `, python: '' })}${code} is not the one of this run`, remedy: 'get theirs' }
}

/** Null unless the other form of the run's environment leaves some of the run's files uncompared. */
function formFault(run: StatedEnvironment, local: Omit<StatedEnvironment, 'options'>): CodeFault | null {
  const unlisted = unlistedByForm(run, local)
  if (unlisted.length === 0) return null
  const [given, first] = run.origin === undefined ? ['a class', `its file ${local.origin?.file}`] : ['this file', 'its class']
  return {
    evidence: `its environment uses ${shownNames(unlisted)}, which cannot be compared for ${given}`,
    remedy: `give ${first}, as when the run was created`,
    isUncompared: true,
  }
}

/** A warning where the manifest lists no files and the environment here has more than one; null otherwise. */
export function uncomparedFiles(manifest: Manifest, here: EnvironmentSpec, settings: CommandSettings): string | null {
  const { environment } = manifest
  if (environment.files !== undefined) return null
  const listing = listFiles(here, optionsHere(environment, settings.environmentOptions), settings)
  const names = withoutArguments(listing?.files, environment.options)
    .map(([name]) => name)
    .filter((name) => name !== listing?.named && name.split('/').at(-1) !== statedOrigin(here)?.file)
  if (names.length === 0) return null
  return `This run lists no files of its environment, which here also uses ${shownNames(names)}; make sure that every peer has the same, or the run learns from different environments.`
}

/**
 * Leaves out the files named by a Python environment's arguments. Those are compared as arguments, so each peer can keep them wherever it
 * likes.
 */
function withoutArguments(files: ListedFiles | undefined, given: Options): ListedFiles['digests'] {
  const options = JSON.stringify(given)
  return files?.digests.filter(([, digest]) => !options.includes(`"sha256:${digest}"`)) ?? []
}

function advice(
  { changed, missing, extra }: FileDifference,
  run: ListedFiles | undefined,
  here: ListedFiles | undefined,
  stored: boolean,
): string {
  const flags = (name: string, paths: readonly string[]) => flagsText({ [name]: paths.map(plainWord) })
  const unrepeated = (run?.included ?? []).filter((name) => here?.included?.includes(name) !== true)
  if (missing.length > 0 && unrepeated.length > 0) return `the run was created with ${flags('include', unrepeated)}, so add that here too`
  const restore = stored ? 'put the earlier files back' : "get the files from the run's creator"
  if (changed.length > 0) return restore
  if (extra.length > 0) return `if that does not change the environment, add ${flags('exclude', extra.slice(0, 1))}; otherwise ${restore}`
  return `if you have that file, add ${flags('include', missing.slice(0, 1))}; otherwise ${restore}`
}

/** A file name from another peer goes into a suggested command only if it has no characters that a shell would interpret. */
function plainWord(name: string): string {
  return /^[\w.][\w./-]*$/.test(name) ? name : 'PATH'
}

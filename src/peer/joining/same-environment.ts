/** Checks whether the local environment is the same as the run's: its arguments, its files or else its version, and its spaces. */

import { type FileDifference, fileClauses, fileDifference, shownNames } from '../../envs/files/difference.ts'
import { listFiles } from '../../envs/files/listing.ts'
import { asBeforeMove } from '../../envs/files/moved.ts'
import { hasVersion, withCurrentDigest } from '../../envs/files/upgrade-versions.ts'
import { clausesOf, type Difference, differencesOf } from '../../envs/fit/fit.ts'
import { probeSpaces } from '../../envs/fit/spaces.ts'
import { asTrained } from '../../envs/module/upgrade-players.ts'
import { isDigest, sealedNames } from '../../envs/privacy/arguments.ts'
import { comparableOptions, optionsHere } from '../../envs/python/tasks/arguments.ts'
import { withoutKinds } from '../../envs/python/tasks/kinds.ts'
import { asStoredRead } from '../../envs/python/tasks/upgrade-arguments.ts'
import { rangesOf } from '../../envs/singles/varying.ts'
import { lentName, sourceOf } from '../../envs/source.ts'
import type { EnvironmentSpec } from '../../envs/types.ts'
import type { ListedFiles, Origin, StatedEnvironment } from '../../ports/files.ts'
import { type CommandSettings, successorCommand } from '../../settings/machines/commands.ts'
import { byCaller, flagsText } from '../../util/advice.ts'
import { changedBetweenForms, isOtherForm, unlistedByForm } from '../../util/class-and-file.ts'
import { listed } from '../../util/listed.ts'
import type { Manifest } from '../../wire/manifest.ts'

/**
 * The kinds of difference that keep a peer out of a run. Observation bounds may differ, because they vary between versions of Gymnasium.
 */
const REFUSED: readonly Difference['kind'][] = ['argument', 'padding', 'misfit', 'form', 'more masks', 'time limit']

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
  // The environment's arguments as this machine's user gave them.
  const typed = sourceOf(run.id).inPython ? settings.environmentOptions : withoutKinds(settings.environmentOptions)
  // Two kinds of argument are not compared: ranges to sample from, which each peer may choose, and defaults that the run does not list.
  const isDefault = (name: string) =>
    withoutKinds(typed[name]) === (name === 'maxEpisodeSteps' ? here.maxEpisodeSteps : here.options?.[name]?.initial)
  const compared = Object.entries(typed).filter(([name]) => !(name in rangesOf(typed)) && (name in run.options || !isDefault(name)))
  const own = asStoredRead(run.options, Object.fromEntries(compared))
  const given = comparableOptions(run.options, run.id, stored ? asBeforeMove(run, own, here, optionsHere(run, typed)) : own)
  const files = Object.keys(given).flatMap((name) => (isDigest(given[name]) && given[name] !== run.options[name] ? `${typed[name]}` : []))
  const found = (reason: string | null, isInFiles: boolean) => (reason === null ? null : { reason, isInFiles })
  return (
    found(fault({ options: { ...run.options, ...given } }, files), files.length > 0) ??
    found(codeFault(manifest, here, settings, stored), true) ??
    (run.spaces === undefined ? null : found(fault(probeSpaces(run.id, asTrained(run, optionsHere(run, typed)))), false))
  )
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
  if (!stored || settings.dataDir === null) return ''
  return `, or begin a new run with what this one learned: \`${successorCommand(settings, manifest, settings.dataDir)}\``
}

function codeFault(manifest: Manifest, here: EnvironmentSpec, settings: CommandSettings, stored: boolean): string | null {
  const { id, version, files } = withCurrentDigest(manifest.environment, here)
  const module = settings.modules.find((own) => own.version === here.version)
  const restart = module === undefined ? '' : orNewRun(manifest, settings, stored)
  const options = optionsHere(manifest.environment, settings.environmentOptions)
  const listing = files === undefined ? null : listFiles(here, options, settings, files.excluded)
  const what = `the files of environment ${id} ${stored ? 'have changed since this run was created' : 'are not the same here'}`
  const filesFault = (difference: FileDifference): string | null => {
    const clauses = fileClauses(difference)
    return clauses.length === 0
      ? null
      : `${what}: ${clauses.join(', and ')}; ${advice(difference, files, listing?.files, stored)}${restart}`
  }
  const run = { ...manifest.environment, files: { digests: withoutArguments(files, manifest) } }
  const local = { id, version: here.version, origin: statedOrigin(here), files: listing?.files }
  if (isOtherForm(run, local))
    return filesFault({ changed: changedBetweenForms(run, local)!, missing: [], extra: [] }) ?? formFault(run, local)
  // An environment registered through the library has no file list, so only its version is compared, unless the run used `--include`.
  if (files !== undefined && (listing !== null || files.included !== undefined)) {
    const fault = filesFault(fileDifference(run.files.digests, withoutArguments(listing?.files, manifest)))
    // `named` is the file given to `--env`. If it was among the compared files, the version need not be compared too.
    if (fault !== null || listing?.named != null) return fault
  }
  if (hasVersion(here, version)) return null
  const versions = `environment ${id} is version ${version} there and ${here.version} here`
  if (module === undefined) return versions
  // The wording depends on whether the user came from the command line, TypeScript or Python.
  const code = byCaller({
    shell: `${module.file}, or a file that it imports,`,
    typescript: lentName(module.file) === null ? `${module.file}, or a file that it imports,` : `the code of ${module.file}`,
    python: `${module.file} (its code, or a value or file that it uses)`,
  })
  if (!stored) return `${byCaller({ shell: `${versions}: `, python: '' })}${code} is not the one of this run; get theirs`
  return `${code} has changed since this run was created; put it back${restart}`
}

/** Null unless the other form of the run's environment leaves some of the run's files uncompared. */
function formFault(run: StatedEnvironment, local: Omit<StatedEnvironment, 'options'>): string | null {
  const unlisted = unlistedByForm(run, local)
  if (unlisted.length === 0) return null
  const [given, first] = run.origin === undefined ? ['a class', `its file ${local.origin?.file}`] : ['this file', 'its class']
  return `its environment uses ${shownNames(unlisted)}, which cannot be compared for ${given}; give ${first}, as when the run was created`
}

/** A warning where the manifest lists no files and the environment here has more than one; null otherwise. */
export function uncomparedFiles(manifest: Manifest, here: EnvironmentSpec, settings: CommandSettings): string | null {
  const { environment } = manifest
  if (environment.files !== undefined) return null
  const listing = listFiles(here, optionsHere(environment, settings.environmentOptions), settings)
  const names = withoutArguments(listing?.files, manifest)
    .map(([name]) => name)
    .filter((name) => name !== listing?.named && name.split('/').at(-1) !== statedOrigin(here)?.file)
  if (names.length === 0) return null
  return `This run lists no files of its environment, which here also uses ${shownNames(names)}; make sure that every peer has the same, or the run learns from different environments.`
}

/**
 * Leaves out the files named by a Python environment's arguments. Those are compared as arguments, so each peer can keep them wherever it
 * likes.
 */
function withoutArguments(files: ListedFiles | undefined, { environment }: Manifest): ListedFiles['digests'] {
  const options = JSON.stringify(environment.options)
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

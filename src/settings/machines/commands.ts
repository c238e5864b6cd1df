/**
 * The commands that a peer suggests to its user: to join the run, to resume it, and to create a new run from its weights. Each command has
 * every flag that matters. A caller in Python is told which keywords to change instead. No command contains
 * a secret or a private argument, because the messages that quote them are also recorded as events. A launcher is a peer that starts other peers with `--hosts`.
 */

import { MAX_ROWS, MAX_ROWS_OPTION } from '../../envs/max-rows.ts'
import { isSameArgument, type Stated, textsIn } from '../../envs/privacy/arguments.ts'
import { manifestOptions, readArguments, setsOfOptions } from '../../envs/python/tasks/arguments.ts'
import { GYMNASIUM_VERSION } from '../../envs/python/tasks/names.ts'
import { namedSource, sourceOf } from '../../envs/source.ts'
import { algorithmNamed } from '../../learn/algorithms/registry.ts'
import { limitsOf } from '../../learn/instance-limits.ts'
import { hyperparameterMeant } from '../../learn/other-names.ts'
import { isLoopback } from '../../util/addresses/address.ts'
import { caller, flag, flagsText, keyword } from '../../util/advice.ts'
import { commandLine, type Flags, flagWords, withAbsolutePaths } from '../../util/shell/command.ts'
import type { Manifest, RunManifest } from '../../wire/manifest.ts'
import { EVAL_ENV_PREFIX, type EvalEnvSettings, hasCustomEvalEnv, withEvalEnvFlags } from '../eval-env.ts'
import type { PeerSettings } from '../settings.ts'
import { privateEvalNames, privateNames, withoutSets, withPlaceholders, withPrivateArguments } from './private-flags.ts'

/** The number of digits of the run id in a file name: the fewest that `--resume` accepts. */
const NAMING_DIGITS = 8

type Task = Pick<Manifest, 'environment' | 'algorithm'>

export type CommandSettings = Pick<PeerSettings, 'run' | 'modules' | 'environmentOptions' | 'include' | 'exclude' | 'networkModule'> &
  Pick<
    PeerSettings,
    | 'dataDir'
    | 'listen'
    | 'mdns'
    | 'swarmKey'
    | 'allow'
    | 'trust'
    | 'trustGiven'
    | 'typed'
    | 'hosts'
    | 'privateArguments'
    | 'publicArguments'
  > &
  EvalEnvSettings

/**
 * The quoted flags that follow the address or invite token in a join command. If other machines can join, paths stay as they were typed, so
 * that the flags work in a copy of the working folder.
 */
export function joinFlags(settings: CommandSettings, environment: string): string[] {
  const { modules, privateArguments: { names = [], file } = {} } = settings
  const given = settings.environmentOptions
  const environmentOptions = { ...given, ...settings.publicArguments, ...given }
  const flags = {
    ...withPrivateArguments(environmentFlags({ ...settings, environmentOptions }, environment), names, file),
    'allow-python': modules.length === 0 && sourceOf(environment).joinFlag === '--allow-python',
    ...admissionFlags(settings),
  }
  return flagWords(settings.listen.every(isLoopback) ? withAbsolutePaths(flags) : flags)
}

/** The flags that a joiner must repeat, apart from those for the environment. */
export function admissionFlags(settings: CommandSettings): Flags {
  return { ...accessFlags(settings), ...withoutTokenKey(settings), 'max-memory': settings.typed?.['max-memory'] }
}

/** A key that came from an invite token needs no flag: the token passes it on, and the data folder remembers it. */
function withoutTokenKey({ swarmKey }: CommandSettings): Flags {
  return swarmKey !== null && 'hex' in swarmKey ? { 'swarm-key': undefined } : {}
}

/** The command that resumes the last run of `folder`, or the run whose id begins with `digits`. */
export function resumeCommand(settings: CommandSettings, folder: string, manifest: RunManifest | null, digits?: string): string {
  // A Python call can resume only the last run of its folder.
  if (caller() !== 'shell' && digits === undefined) return flag('data-dir', folder)
  const environment = manifest?.environment ?? null
  const isGiven = settings.modules.some(({ version }) => version === environment?.version)
  const isCustom = environment !== null && sourceOf(environment.id).joinFlag === '--env'
  const files = isGiven || isCustom ? { env: 'FILE', ...environmentFlags(settings, environment!.id) } : {}
  const hidden = privateEvalNames(settings, environment ?? givenEnvironment(settings, ''))
  // The data folder remembers an evaluation environment with its options, unless that environment is custom code.
  const isRemembered = hidden.length > 0 && !hasCustomEvalEnv(settings)
  return commandLine(['start'], {
    resume: digits ?? true,
    'data-dir': folder,
    ...(isRemembered ? files : withPlaceholders(withEvalEnvFlags(files, settings), hidden)),
    ...ownAccessFlags(settings),
    ...withoutTokenKey(settings),
  })
}

/** The command that exports the best policy of the hyperparameter search in `folder`, to a file name that is unique to the run. */
export function exportCommand(
  settings: CommandSettings,
  folder: string,
  { run, environment }: { readonly run: string; readonly environment: string },
): string {
  const { env, set, network } = environmentFlags(settings, environment)
  return commandLine(['export', folder], { out: `search-${run.slice(0, NAMING_DIGITS)}.safetensors`, env, set, network })
}

/** The quoted flags with which `grapevine export` finds the run's environment and network. Empty if those are built in. */
export function exportFlags(settings: CommandSettings, environment: string): string {
  const { env, set, network } = choosingFlags(settings, environment)
  return flagWords(withAbsolutePaths({ env, set, network })).join(' ')
}

/**
 * Advice on how to get the final evaluation of a stopped run. The run is resumed with a step limit that it has already reached, or reaches
 * at once.
 */
export function verdictAdvice(settings: CommandSettings, folder: string, manifest: RunManifest, digits?: string): string {
  const resume = resumeCommand(settings, folder, manifest, caller() === 'shell' ? digits : undefined)
  if (caller() === 'train') return `For a verdict, call train again with ${resume} and ${keyword('steps', 1)}.`
  return `For a verdict without further training: ${resume} ${flag('until', 'steps=1')}`
}

/** Advice on how to get the best policy of the run in `folder`. `run` has the first digits of its id, if the folder holds others too. */
export function takingAdvice(settings: CommandSettings, folder: string, environment: string, run?: string): string {
  if (caller() === 'train') return 'save the policy.'
  const { env, set, network } = choosingFlags(settings, environment)
  return `export the best policy: ${commandLine(['export', folder], { run, env, set, network, out: 'policy.safetensors' })}`
}

/**
 * The command that creates a run like this one, starting from the weights in `folder`. With `--hosts`, the command keeps the same data
 * folder, so that the new run replaces the old one on those hosts.
 */
export function successorCommand(settings: CommandSettings, manifest: Manifest, folder: string, more: Flags = {}): string {
  const folders = { 'init-from': folder, demonstrations: undefined, 'data-dir': nextFolder(settings, folder) }
  if (caller() !== 'train') return similarRun(settings, manifest, { ...more, ...folders })
  return flagsText(withFewInstances({ ...more, ...folders }, settings, manifest))
}

/** Advice to continue from the weights in `folder` with room for `maxRows` rows in each Sequence. */
export function continueWithRows(settings: CommandSettings, manifest: Manifest, folder: string, maxRows: number): string {
  const set = [`${MAX_ROWS}=${maxRows}`]
  if (caller() === 'train') return `call train with \`${successorCommand(settings, manifest, folder, { set })}\``
  if ('join' in settings.run) return `create a new run with \`${flagWords({ set, 'init-from': folder }).join(' ')}\``
  const all = withSets(
    settings,
    setsOfOptions(manifest.environment.options, !('newRun' in settings.run), sourceOf(manifest.environment.id).inPython),
  )
  const kept = all.filter((given) => ![MAX_ROWS, `env.${MAX_ROWS_OPTION}`].includes(given.split('=')[0]!))
  return `run \`${successorCommand(settings, manifest, folder, { set: [...kept, ...set] })}\``
}

/**
 * Advice to create a run like the run in `folder`, without its weights, and with the `--set` values in `values` replacing those that the
 * user gave.
 */
export function startOverWith(settings: CommandSettings, manifest: Task, folder: string, values: Readonly<Record<string, number>>): string {
  const rules = algorithmNamed(manifest.algorithm.id).hyperparameters
  const written = (name: string) => (caller() === 'train' ? (rules[name]?.sb3 ?? name) : name)
  const set = Object.entries(values).map(([name, value]) => `${written(name)}=${value}`)
  if (caller() === 'train') return `call train with \`${flagsText({ set })}\`, and a new ${flag('data-dir')} if you gave one.`
  // The settings of a peer that joined, such as one launched on a host, are not those of the command that created the run.
  if ('join' in settings.run) return `create the run again with \`${flagWords({ set }).join(' ')}\`.`
  const kept = withSets(settings, []).filter((given) => !set.some((own) => hyperparameterIn(own) === hyperparameterIn(given)))
  const typed = { ...settings.typed, set: [...kept, ...set] }
  return `\`${similarRun({ ...settings, typed }, manifest, { 'data-dir': nextFolder(settings, folder) })}\``
}

function nextFolder({ hosts }: CommandSettings, folder: string): string {
  return hosts === undefined ? `${folder.replace(/(?<=.)[/\\]+$/, '')}-2` : folder
}

/** A real system or a licence may allow only the few instances that the run was given, and a command that resumes it need not repeat them. */
function withFewInstances(flags: Flags, settings: CommandSettings, task: Task): Flags {
  const { instances, isScarce } = limitsOf(task)
  const isTyped = withSets(settings, flags.set).some((set) => hyperparameterIn(set) === 'environments')
  return (isScarce || instances === 1) && !isTyped
    ? { ...flags, set: [...[flags.set ?? []].flat().map(String), `n_envs=${instances}`] }
    : flags
}

function hyperparameterIn(set: string): string {
  const name = set.split('=')[0]!
  return hyperparameterMeant(name) ?? name
}

function similarRun(settings: CommandSettings, task: Task, more: Flags): string {
  const { environment, algorithm } = task
  const { resume: _, continue: __, ...typed } = settings.typed ?? {}
  const { env = environment.id, ...files } = environmentFlags(settings, environment.id)
  const given = manifestOptions(environment.id, settings.environmentOptions)
  const names = privateNames(environment, settings.environmentOptions)
  const isOfRun = (name: string) => !names.includes(`env.${name}`) || isSameArgument(name, given[name], environment.options[name])
  const flags = {
    env,
    algo: algorithm.id,
    ...files,
    ...ownAccessFlags(settings),
    ...typed,
    // A peer that joined or resumed was not given the environment's options on its command line, so take them from the manifest.
    set: withSets(settings, setsOfOptions(environment.options, !('newRun' in settings.run), sourceOf(environment.id).inPython)),
    ...more,
  }
  const file = Object.keys(given).every(isOfRun) ? settings.privateArguments?.file : undefined
  const shown = withPrivateArguments(withFewInstances(flags, settings, task), names, file)
  return commandLine(['start'], withPlaceholders(shown, privateEvalNames(settings, environment)))
}

/** Advice to repeat this peer's command with `flags`. An invite token or a text argument is not repeated. */
export function againWith(settings: CommandSettings, flags: Flags): string {
  const { run, typed, dataDir } = settings
  // A `.py` path may be a file that `train` generated from the caller's environment class, so show a placeholder instead.
  if (caller() === 'train')
    return `call train with \`${flagsText(String(flags.env).endsWith('.py') ? { ...flags, env: 'MODULE' } : flags)}\``
  const { python: _, ...options } = settings.environmentOptions
  const hasText = textsIn([options, settings.evalEnvOptions]).length > 0
  if (hasText || ('join' in run && run.runId !== undefined)) return `add \`${flagWords(flags).join(' ')}\` to the same command`
  const command = 'join' in run ? ['join', ...run.join] : ['start']
  const resume = 'resume' in run && (run.runDigits ?? true)
  return `\`${commandLine(command, { ...typed, resume, 'data-dir': dataDir ?? undefined, ...flags, set: withSets(settings, flags.set) })}\``
}

/** The typed `--set` values, plus those of `more` whose names were not typed. */
function withSets({ typed }: CommandSettings, more: Flags[string]): string[] {
  const [given, added] = [typed?.set, more].map((sets) => [sets ?? []].flat().map(String)) as [string[], string[]]
  return [...given, ...added.filter((set) => !given.some((own) => own.split('=')[0] === set.split('=')[0]))]
}

/** The environment `id` as this machine's user named it, without options. */
function givenEnvironment({ modules }: CommandSettings, id: string): Stated {
  return { id, version: modules[0]?.version ?? GYMNASIUM_VERSION, options: {} }
}

/** Returns `flags` for a command that continues the run of the environment `id` in its data folder, which keeps the private arguments. */
export function forOwnFolder(flags: Flags, settings: CommandSettings, id: string): Flags {
  if (flags.set === undefined) return flags
  const environment = givenEnvironment(settings, id)
  const others = withoutSets(flags, privateNames(environment, settings.environmentOptions))
  return withPlaceholders(others, privateEvalNames(settings, environment))
}

/** The flags that name the user's own code, which a run never sends to other peers. Private arguments are left out. */
function environmentFlags(settings: CommandSettings, id: string): Flags {
  const { modules, networkModule, environmentOptions, include, exclude, typed } = settings
  const network = networkModule === null ? undefined : (typed?.network ?? networkModule.file)
  if (modules.length === 0) return { network, include, exclude }
  const set = sourceOf(id).inPython ? setsOfOptions(environmentOptions, false, true) : []
  const flags = { env: typed?.env ?? modules.map(({ file }) => file), set, network, include, exclude }
  return withoutSets(flags, privateNames(givenEnvironment(settings, id), environmentOptions))
}

/**
 * Like `environmentFlags`, for a command that compares policies. If the evaluation environment is custom code of its own, `env` names that
 * environment instead.
 */
export function choosingFlags(settings: CommandSettings, id: string): Flags {
  const { evalEnv, evalEnvOptions = {} } = settings
  const flags = environmentFlags(settings, id)
  if (evalEnv === flags.env || !hasCustomEvalEnv(settings)) return flags
  const hidden = privateEvalNames(settings, givenEnvironment(settings, id)).map((name) => name.replace(EVAL_ENV_PREFIX, 'env.'))
  const { inPython } = namedSource(evalEnv!)!
  return withPlaceholders({ ...flags, env: evalEnv, set: setsOfOptions(readArguments(evalEnvOptions, inPython), false, inPython) }, hidden)
}

/** The flags that decide who can reach a peer, and whom the peer admits and trusts. */
function accessFlags({ listen, mdns, swarmKey, allow, trust, trustGiven }: CommandSettings): Flags {
  const lan = !listen.every(isLoopback)
  return {
    lan,
    'no-mdns': lan && !mdns,
    'swarm-key': swarmKey === null ? undefined : 'file' in swarmKey ? swarmKey.file : 'KEY-FILE',
    allow: allow ?? undefined,
    trust: (trustGiven === true || (trust && lan)) && swarmKey === null && allow === null,
  }
}

/** Like `accessFlags`, for a command on this same machine, where the typed addresses are still valid. */
function ownAccessFlags(settings: CommandSettings): Flags {
  const { listen, announce, lan, 'no-mdns': noMdns } = settings.typed ?? {}
  return { ...accessFlags(settings), ...(listen === undefined ? {} : { listen, lan, 'no-mdns': noMdns }), announce }
}

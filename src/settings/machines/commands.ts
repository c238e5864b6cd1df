/**
 * The commands that a peer suggests to its user: to join the run, to resume it, and to export its policy. Each command has every flag
 * that matters. A caller in Python is told which keywords to change instead. No command contains
 * a secret or a private argument, because the messages that quote them are also recorded as events. A launcher is a peer that starts other peers with `--hosts`.
 */

import { readArguments, setsOfOptions } from '../../envs/identity/arguments/arguments.ts'
import { type Stated, textsIn } from '../../envs/identity/privacy/arguments.ts'
import { GYMNASIUM_VERSION } from '../../envs/identity/python-names.ts'
import { namedSource, sourceOf } from '../../envs/identity/source.ts'
import { isLoopback } from '../../util/addresses/address.ts'
import { caller, flag, flagsText, keyword } from '../../util/advice.ts'
import { acceptedIn, lasting } from '../../util/findings/apply.ts'
import { commandLine, type Flags, flagWords, withAbsolutePaths } from '../../util/shell/command.ts'
import type { RunManifest } from '../../wire/manifest.ts'
import { EVAL_ENV_PREFIX, type EvalEnvSettings, hasCustomEvalEnv, withEvalEnvFlags } from '../eval-env.ts'
import type { PeerSettings } from '../settings.ts'
import { privateEvalNames, privateNames, withoutSets, withPlaceholders, withPrivateArguments } from './private-flags.ts'
import { overlaid, setsIn } from './sets.ts'

/** The number of digits of the run id in a file name: the fewest that `--resume` accepts. */
const NAMING_DIGITS = 8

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
    | 'runFlags'
    | 'runCheckpoint'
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

/** Returns `flags` for a command that is run later, which must not accept a difference that nobody has seen yet. */
export function withLastingAccept(flags: Flags): Flags {
  return flags.accept === undefined ? flags : { ...flags, accept: lasting(acceptedIn(flags.accept)) }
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
export function withSets({ typed }: CommandSettings, more: Flags[string]): string[] {
  return overlaid(typed?.set, setsIn(more), 'first')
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
export function environmentFlags(settings: CommandSettings, id: string): Flags {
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
export function ownAccessFlags(settings: CommandSettings): Flags {
  const { listen, announce, lan, 'no-mdns': noMdns } = settings.typed ?? {}
  return { ...accessFlags(settings), ...(listen === undefined ? {} : { listen, lan, 'no-mdns': noMdns }), announce }
}

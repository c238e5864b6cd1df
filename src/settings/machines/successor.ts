/**
 * The commands and calls that are printed to replace a run. Each has all settings of that run, also those that the present command did not
 * repeat (run-flags.ts). Like every printed command (commands.ts), none has a secret or a private argument.
 */

import { MAX_ROWS, MAX_ROWS_OPTION } from '../../envs/contract/options/max-rows.ts'
import { TRIAL_EPISODES } from '../../envs/contract/options/trials.ts'
import { manifestOptions, setsOfOptions } from '../../envs/identity/arguments/arguments.ts'
import { isDigest, isSameArgument } from '../../envs/identity/privacy/arguments.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { schedulesOf } from '../../learn/algorithms/finals.ts'
import { algorithmNamed } from '../../learn/algorithms/registry.ts'
import { limitsOf } from '../../learn/instance-limits.ts'
import { caller, flag, flagsText } from '../../util/advice.ts'
import { withHeldNumbers } from '../../util/class-and-file.ts'
import { acceptedIn, lasting } from '../../util/findings/apply.ts'
import { commandLine, type Flags, flagWords } from '../../util/shell/command.ts'
import type { Manifest } from '../../wire/manifest.ts'
import { EVAL_ENV_PREFIX, hasCustomEvalEnv } from '../eval-env.ts'
import { secondsOf } from '../horizon.ts'
import { type CommandSettings, environmentFlags, ownAccessFlags, withSets } from './commands.ts'
import { privateEvalNames, privateNames, withoutSets, withPlaceholders, withPrivateArguments } from './private-flags.ts'
import { overlaid, setsIn, settingIn } from './sets.ts'

type Task = Pick<Manifest, 'environment' | 'algorithm'>

/**
 * The command that creates a run like this one, starting from the weights in `folder`. With `--hosts`, the command keeps the same data
 * folder, so that the new run replaces the old one on those hosts.
 */
export function successorCommand(settings: CommandSettings, manifest: Manifest, folder: string, more: Flags = {}): string {
  const folders = { 'init-from': settings.runCheckpoint ?? folder, demonstrations: undefined, 'data-dir': nextFolder(settings, folder) }
  return (caller() === 'train' ? similarCall : similarRun)(settings, manifest, { ...more, ...folders })
}

/** The clause that ends the refusal of a stored run with the way to a new one. It is empty if the data folder is not known. */
export function orSuccessor(settings: CommandSettings, manifest: Manifest): string {
  const { dataDir } = settings
  return dataDir === null ? '' : `, or begin a new run with what this one learned: \`${successorCommand(settings, manifest, dataDir)}\``
}

/** Advice to continue from the weights in `folder` with room for `maxRows` rows in each Sequence. */
export function continueWithRows(settings: CommandSettings, manifest: Manifest, folder: string, maxRows: number): string {
  const set = [`${MAX_ROWS}=${maxRows}`]
  if (caller() === 'train') return `call train with \`${successorCommand(settings, manifest, folder, { set })}\``
  if ('join' in settings.run) return `create a new run with \`${flagWords({ set, 'init-from': folder }).join(' ')}\``
  return `run \`${successorCommand(settings, manifest, folder, { set })}\``
}

/**
 * Advice to create a run like the run in `folder`, without its weights, and with the `--set` values in `values` replacing those that the
 * user gave.
 */
export function startOverWith(settings: CommandSettings, manifest: Task, folder: string, values: Readonly<Record<string, number>>): string {
  const rules = algorithmNamed(manifest.algorithm.id).hyperparameters
  const written = (name: string) => (caller() === 'train' ? (rules[name]?.sb3 ?? name) : name)
  const set = Object.entries(values).map(([name, value]) => `${written(name)}=${value}`)
  const own = { ...settings, ...(settings.runFlags && { runFlags: withoutHigherFinals(settings.runFlags, manifest, values) }) }
  if (caller() === 'train')
    return `call train with \`${similarCall(own, manifest, { set })}\`, and a new ${flag('data-dir')} if you gave one.`
  // The settings of a peer that joined, such as one launched on a host, are not those of the command that created the run.
  if ('join' in settings.run) return `create the run again with \`${flagWords({ set }).join(' ')}\`.`
  return `\`${similarRun(own, manifest, { set, 'data-dir': nextFolder(settings, folder) })}\``
}

/** Leaves out the final value of each schedule that would rise from its new first value in `values`. */
function withoutHigherFinals(flags: Flags, { algorithm }: Task, values: Readonly<Record<string, number>>): Flags {
  const finalOf = (name: string) =>
    Number(
      setsIn(flags.set)
        .find((set) => settingIn(set) === name)
        ?.split('=')[1],
    )
  const rising = schedulesOf(algorithm.id).filter(([first, final]) => finalOf(final) > (values[first] ?? Number.POSITIVE_INFINITY))
  return withoutSets(
    flags,
    rising.map(([, final]) => final),
  )
}

function nextFolder({ hosts }: CommandSettings, folder: string): string {
  return hosts === undefined ? `${folder.replace(/(?<=.)[/\\]+$/, '')}-2` : folder
}

/** A real system or a licence may allow only the few instances that the run was given, and a command that resumes it need not repeat them. */
function withFewInstances(flags: Flags, settings: CommandSettings, task: Task): Flags {
  const { instances, isScarce } = limitsOf(task)
  const isTyped = withSets(settings, flags.set).some((set) => settingIn(set) === 'environments')
  return (isScarce || instances === 1) && !isTyped ? { ...flags, set: [...setsIn(flags.set), `n_envs=${instances}`] } : flags
}

function similarRun(settings: CommandSettings, task: Task, more: Flags): string {
  const { environment, algorithm } = task
  const { resume: _, continue: __, 'index-group': ___, ...typed } = settings.typed ?? {}
  const { env = environment.id, ...files } = environmentFlags(settings, environment.id)
  const given = manifestOptions(environment.id, settings.environmentOptions)
  const names = privateNames(environment, settings.environmentOptions)
  const isOfRun = (name: string) => !names.includes(`env.${name}`) || isSameArgument(name, given[name], environment.options[name])
  const ofRun = runFlagsBeside(settings, more)
  const { set: moreSets, ...moreFlags } = more
  const flags = {
    env,
    algo: algorithm.id,
    ...files,
    ...ownAccessFlags(settings),
    ...ofRun,
    ...withoutEmpty(typed),
    accept: [...new Set(lasting(acceptedIn([ofRun.accept ?? [], typed.accept ?? []].flat())))],
    set: overlaid(moreSets, overlaid(typed.set, [...setsIn(ofRun.set), ...argumentSets(settings, environment)], 'first'), 'last'),
    ...moreFlags,
  }
  const file = Object.keys(given).every(isOfRun) ? settings.privateArguments?.file : undefined
  const shown = withPrivateArguments(withFewInstances(flags, settings, task), names, file)
  return commandLine(['start'], withPlaceholders(shown, privateEvalNames(settings, environment)))
}

/** Like `similarRun`, for a caller of `train`: the keywords to give in the same call. A call that created the run has its settings already. */
function similarCall(settings: CommandSettings, task: Task, more: Flags): string {
  if (settings.runFlags === undefined) return flagsText(withFewInstances(more, settings, task))
  const { until: _, 'eval-env': evalEnv, 'usual-period': __, ...ofRun } = runFlagsBeside(settings, more)
  const typed = settings.typed ?? {}
  // Where the call gives another value than the run has, the user means that value.
  const own = Object.entries(ofRun).map(([name, value]) => [name, name === 'accept' ? lasting(acceptedIn(value)) : (typed[name] ?? value)])
  const asTyped = (set: string) => setsIn(typed.set).findLast((other) => settingIn(other) === settingIn(set)) ?? set
  const hasEvalEnv = typed['eval-env'] !== undefined || setsIn(typed.set).some((set) => set.startsWith(EVAL_ENV_PREFIX))
  const kept = setsIn(ofRun.set).flatMap((set) => (hasEvalEnv && set.startsWith(EVAL_ENV_PREFIX) ? [] : asTyped(set)))
  const flags = {
    algo: typed.algo ?? task.algorithm.id,
    ...Object.fromEntries(own),
    // A `.py` path may be a file that `train` generated from the caller's class.
    'eval-env': hasEvalEnv || evalEnv === undefined ? undefined : hasCustomEvalEnv({ evalEnv: String(evalEnv) }) ? 'MyEnv' : evalEnv,
    ...more,
    set: overlaid(more.set, [...kept, ...argumentsOfCall(settings, task.environment)], 'last'),
  }
  return flagsText(withFewInstances(flags, settings, task))
}

/**
 * The run's settings for a new run with the flags `more`. A new run takes its network from its initial weights. Its schedules follow its
 * own budget if those of the run did.
 */
function runFlagsBeside({ runFlags = {}, typed = {} }: CommandSettings, more: Flags): Flags {
  const limit = (name: RegExp) => Number(name.exec(String(runFlags.until))?.[1])
  const ofBudget = [`horizonSteps=${limit(/(?:steps|total)=(\d+)/)}`, `horizonSeconds=${secondsOf(limit(/minutes=([\d.]+)/))}`]
  const hasOwnBudget = typed.until !== undefined && setsIn(runFlags.set).some((set) => ofBudget.includes(set))
  const dropped = [...(more['init-from'] ? ['network'] : []), ...(hasOwnBudget ? ['horizonSteps', 'horizonCounts', 'horizonSeconds'] : [])]
  return withoutEmpty(withoutSets(runFlags, dropped))
}

/** The `--set` values for the arguments of the run's environment, which a command that joins or resumes need not have given. */
function argumentSets({ run }: CommandSettings, { id, options }: Task['environment']): string[] {
  const { inPython } = sourceOf(id)
  const isNumber = (name: string) => typeof options[name] === 'number'
  return Object.entries(options).flatMap(([name, value]) =>
    // The texts in another peer's manifest could name anything on this machine, and a manifest has only the digest of a file.
    setsOfOptions({ [name]: value }, !isNumber(name) && ('join' in run || isDigest(value)), inPython),
  )
}

/**
 * The arguments of the run's environment for a call of `train`, where they share one keyword. That keyword is left out if the call has it
 * whole already, and it could be printed only with placeholders.
 */
function argumentsOfCall(settings: CommandSettings, environment: Task['environment']): string[] {
  const given = manifestOptions(environment.id, settings.environmentOptions)
  const { options, origin } = withHeldNumbers(environment)
  const hidden = [
    ...privateNames(environment, settings.environmentOptions),
    ...(origin?.held ?? []).flatMap((name) => (name in options ? [] : `env.${name}`)),
  ]
  const all = { ...Object.fromEntries((origin?.held ?? []).map((name) => [name, null])), ...options, ...given }
  const sets = setsIn(withPlaceholders({ set: argumentSets(settings, { ...environment, options: all }) }, hidden).set)
  const ownKeywords = new Map([
    [`env.${MAX_ROWS_OPTION}`, MAX_ROWS],
    [`env.${TRIAL_EPISODES}`, TRIAL_EPISODES],
  ])
  const named = sets.map((set) => set.replace(/^[^=]+/, (name) => ownKeywords.get(name) ?? name))
  const isWhole = Object.keys(environment.options).every((name) => name in given || ownKeywords.has(`env.${name}`))
  const isOpen = sets.some((set) => /=(VALUE|FILE)$/.test(set)) || origin?.held !== undefined
  return isWhole && isOpen ? named.filter((set) => !set.startsWith('env.')) : named
}

function withoutEmpty(flags: Flags): Flags {
  return Object.fromEntries(Object.entries(flags).filter(([, value]) => value !== undefined && String(value) !== ''))
}

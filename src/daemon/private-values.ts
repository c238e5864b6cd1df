/** What is private on a peer (envs/identity/privacy), and the forms of its manifest, settings and events that may leave the process. */

import { join } from 'node:path'
import type { Options } from '../envs/contract/options/options.ts'
import { GRAPEVINE_OPTIONS } from '../envs/identity/arguments/arguments.ts'
import { privateOptions, type Stated } from '../envs/identity/privacy/arguments.ts'
import { namedValues, type PrivateValues, withoutPrivateText } from '../envs/identity/privacy/text.ts'
import { FORWARDED_VARIABLE } from '../envs/loading/variables.ts'
import type { PeerEvent } from '../observe/events.ts'
import type { Run } from '../peer/run/run.ts'
import type { Log } from '../ports/log.ts'
import { ENVIRONMENT_PREFIX } from '../settings/assignments.ts'
import { EVAL_ENV_PREFIX } from '../settings/eval-env.ts'
import { customEnvironment, privateEvalOptions, privateNames } from '../settings/machines/private-flags.ts'
import type { PeerSettings } from '../settings/settings.ts'
import { argumentsName } from '../store/private-arguments.ts'

/** Settings whose names match this are never shown. */
const SECRET = /key|secret|token/i

/** What the shown settings have in place of a private option. The manifest beside them has its seal. */
const HIDDEN = 'private'

type Own = Pick<PeerSettings, 'environmentOptions' | 'evalEnv' | 'evalEnvOptions' | 'envVars'>

/** The environment as far as the settings describe it, before the run is known. Undefined for a built-in one or a plain Gymnasium id. */
export function givenEnvironment({ modules: [module] }: Pick<PeerSettings, 'modules'>): Stated | undefined {
  return module && customEnvironment(module.file)
}

/** The private values of a peer whose run has this `environment`: text arguments, and the values of `--env-vars`. */
export function privateValues(settings: Own, environment: Stated | undefined): PrivateValues {
  const ofRun = environment && { ...environment, options: { ...settings.environmentOptions, ...environment.options } }
  // A launched peer learns the names of the forwarded variables from its launcher.
  const variables = [...(settings.envVars ?? []), ...(process.env[FORWARDED_VARIABLE]?.split(',') ?? [])]
  return {
    ...(ofRun && namedValues(ENVIRONMENT_PREFIX, privateOptions(ofRun))),
    ...(environment && namedValues(EVAL_ENV_PREFIX, privateEvalOptions(settings, environment))),
    ...Object.fromEntries(variables.map((name) => [name, process.env[name]])),
  }
}

/** Adds what printed commands need in order to name the arguments of the run, of which a file in the data folder `folder` has the private ones. */
export function withArgumentsFile(settings: PeerSettings, { id, manifest: { environment } }: Run, folder: string): PeerSettings {
  const names = environment === undefined ? [] : privateNames(environment, {})
  const options = Object.entries(environment?.options ?? {})
  // The manifest has only a digest for a text or a file.
  const plain = options.filter(([name, value]) => !names.includes(name) && !GRAPEVINE_OPTIONS.includes(name) && typeof value !== 'string')
  return {
    ...settings,
    ...(plain.length > 0 && { publicArguments: Object.fromEntries(plain) }),
    ...(names.length > 0 && { privateArguments: { names, file: join(folder, argumentsName(id)) } }),
  }
}

/** Returns `event` without private text in its message. */
export function publicEvent<Event extends PeerEvent>(event: Event, values: () => PrivateValues): Event {
  return 'message' in event && typeof event.message === 'string'
    ? { ...event, message: withoutPrivateText(event.message, values()) }
    : event
}

/** Wraps `log` so that no private text reaches it, in a message or in a field. */
export function publicLog(log: Log, values: () => PrivateValues): Log {
  const hide = (value: unknown) => (typeof value === 'string' && value.includes(' ') ? withoutPrivateText(value, values()) : value)
  const at =
    (level: keyof Log): Log['warn'] =>
    (message, fields) =>
      log[level](String(hide(message)), fields && Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, hide(value)])))
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
}

/** This peer's own settings, without secrets and private options. */
export function shownSettings(settings: PeerSettings, environment: Stated | undefined): Options {
  const { run: _, program: __, typed: ___, privateArguments: ____, publicArguments: _____, runFlags: ______, ...local } = settings
  return withoutPrivateOptions(Object.fromEntries(Object.entries(local).filter(([name]) => !SECRET.test(name))), environment)
}

/** Hides the private options among a peer's `settings`, which may also come from a stored record. */
export function withoutPrivateOptions<Settings extends Partial<Own>>(settings: Settings, environment: Stated | undefined): Settings {
  if (environment === undefined) return settings
  const { environmentOptions = {}, evalEnvOptions } = settings
  const hidden = (options: Options) => Object.fromEntries(Object.keys(options).map((name) => [name, HIDDEN]))
  return {
    ...settings,
    environmentOptions: { ...environmentOptions, ...hidden(privateOptions({ ...environment, options: environmentOptions })) },
    ...(evalEnvOptions && { evalEnvOptions: { ...evalEnvOptions, ...hidden(privateEvalOptions(settings, environment)) } }),
  }
}

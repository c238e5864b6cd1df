/**
 * The arguments of training with which a saved policy is played in its own environment, when the user names that environment again. An
 * export may come from anyone, so its texts that could name a path or a class are asked for, like the private ones that it lacks.
 */
import { isIndex } from '../envs/contract/options/indexed.ts'
import type { Options } from '../envs/contract/options/options.ts'
import { GRAPEVINE_OPTIONS, needsTyping } from '../envs/identity/arguments/arguments.ts'
import { isDigest, isSeal, LOCAL_OPTIONS } from '../envs/identity/privacy/arguments.ts'
import { sourceOf } from '../envs/identity/source.ts'
import type { LocalOrigin } from '../envs/loading/origin.ts'
import type { StatedEnvironment } from '../ports/files.ts'
import { flagsText } from '../util/advice.ts'
import { withHeldNumbers } from '../util/class-and-file.ts'
import { type GrapevineError, usageError } from '../util/errors.ts'
import { listed } from '../util/listed.ts'

export interface KeptArguments {
  readonly options: Options
  /** The names of the arguments that the environment needs to be that of training, and whose values the policy does not have. */
  readonly lacking: readonly string[]
}

/**
 * What the environment `here` gets of the `trained` one's arguments. It gets none that it cannot take or already holds, or for which
 * `isInherited` is false. `stored` is true if they come from this machine's own data folder.
 */
export function keptArguments(
  trained: StatedEnvironment,
  here: LocalOrigin,
  isInherited: (name: string) => boolean,
  stored: boolean,
): KeptArguments {
  const { id, options, origin } = withHeldNumbers(trained)
  const { inPython } = sourceOf(id)
  const isTaken = (name: string): boolean => (here.takes?.includes(name) ?? true) && !here.origin?.held?.includes(name)
  const isWanted = (name: string): boolean =>
    isInherited(name) && (GRAPEVINE_OPTIONS.includes(name) || (isTaken(name) && !(inPython && LOCAL_OPTIONS.includes(name))))
  const isKnown = (value: unknown): boolean =>
    !isSeal(value) && (!inPython || isIndex(value) || (stored ? !isDigest(value) : !needsTyping({ value })))
  const known = Object.entries(options).filter(([name, value]) => isWanted(name) && isKnown(value))
  const names = new Set([...Object.keys(options), ...(origin?.held ?? [])])
  return {
    options: Object.fromEntries(known),
    lacking: [...names].filter((name) => isWanted(name) && !(name in options && isKnown(options[name]))),
  }
}

/** The error that asks for the `lacking` arguments. `options` are those of training. */
export function lackingArguments(lacking: readonly string[], options: Options): GrapevineError {
  const names = lacking.map((name) => name.replace(/[^\w.-]/g, '?'))
  const giving = flagsText({ set: names.map((name) => `env.${name}=${isDigest(options[name]) ? 'FILE' : 'VALUE'}`) })
  return usageError(
    `This policy was trained with ${listed(names)} set, and does not keep arguments that are texts, files or objects; give ${names.length === 1 ? 'it' : 'them'} with ${giving}.`,
  )
}

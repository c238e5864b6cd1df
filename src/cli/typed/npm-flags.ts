/**
 * Recovers flags that npm consumed because no `--` preceded them. The user may have forgotten the `--`, or PowerShell dropped it on the way
 * to npm.ps1. npm leaves such flags in environment variables. Without this, `npm start -- --resume` in PowerShell would create a new run.
 */
import type { Command, Option } from 'commander'
import { usageError } from '../../util/errors.ts'
import { isThroughNpm, type Variables } from '../../util/shell/user-shell.ts'

/** The scripts of package.json that start this program. */
const SCRIPTS = ['start', 'grapevine']
/** Flags that are not recovered, because people set them for npm itself. */
const NPMS_OWN = ['--include']
/** The value that npm stores for a flag without a value. */
const NO_VALUE = 'true'
/** The separator that npm puts between the values of a repeated flag. */
const BETWEEN_VALUES = '\n\n'

/**
 * Returns `argv` with the flags that npm consumed. Removes their variables from `env`, so that child processes do not pick them up too.
 * Throws `usage` if npm has separated a flag from its value.
 */
export function takeNpmFlags(argv: readonly string[], program: Command, env: Record<string, string | undefined>): readonly string[] {
  const [name, ...rest] = argv
  const command = program.commands.find((candidate) => candidate.name() === name)
  if (command === undefined || !isThroughNpm(env) || !SCRIPTS.includes(env.npm_lifecycle_event!)) return argv
  const options = command.options.filter(({ long }) => !NPMS_OWN.includes(long!))
  const isGiven = ({ long }: Option) => rest.some((word) => word.split('=')[0] === long)
  const taken = options
    .flatMap((option) => (isGiven(option) ? [] : valuesOf(option, env).map((value) => ({ option, value }))))
    // Put flags with an optional value last, so that they can take the next word, as in `--resume FOLDER`.
    .sort((a, b) => Number(a.option.optional) - Number(b.option.optional))
  for (const variable of [...options.map(variableOf), 'npm_config_long']) delete env[variable]
  const parted = taken.filter(({ option, value }) => option.required && value === NO_VALUE).map(({ option }) => option.long)
  if (parted.length > 0) {
    const message = `npm took ${parted.join(', ')} for itself, because no -- reached it. Write -- before the flags, and in PowerShell npm.cmd for npm, as in npm.cmd run grapevine -- ${name} ${parted[0]} VALUE.`
    throw usageError(message)
  }
  return [name!, ...taken.map(({ option, value }) => (value === NO_VALUE ? option.long! : `${option.long}=${value}`)), ...rest]
}

/** The values of an option that npm consumed, one per occurrence. */
function valuesOf(option: Option, env: Variables): string[] {
  // npm parses `--lan` as its own short flags -l -a -n.
  if (option.long === '--lan' && env.npm_config_long === 'true' && env.npm_config_all === 'true') return [NO_VALUE]
  const value = env[variableOf(option)]
  // npm stores false as an empty string.
  if (option.negate) return value === '' ? [NO_VALUE] : []
  return value === NO_VALUE || (value && (option.required || option.optional)) ? value.split(BETWEEN_VALUES) : []
}

function variableOf({ long }: Option): string {
  return `npm_config_${long!.replace(/^--(no-)?/, '').replaceAll('-', '_')}`
}

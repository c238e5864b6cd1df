/**
 * Flags that npm took for its own, because no `--` came before them: it was forgotten, or PowerShell dropped it on the way to npm.ps1. npm leaves them
 * in variables. Without them `npm start -- --resume` would create a new run.
 */
import type { Command, Option } from 'commander'
import { GrapevineError } from '../../util/errors.ts'
import { isThroughNpm, type Variables } from '../../util/shell/user-shell.ts'

/** The scripts of package.json that start this program. */
const SCRIPTS = ['start', 'grapevine']
/** People set this for npm itself. */
const NPMS_OWN = ['--include']
/** What npm writes for a flag that it saw alone. */
const NO_VALUE = 'true'
/** Between the values of a flag that was repeated. */
const BETWEEN_VALUES = '\n\n'

/**
 * `argv` with those flags. Removes their variables from `env`, so that the peers and simulations that this process starts do not take them as well.
 * Throws `usage` where npm has parted a flag from its value.
 */
export function takeNpmFlags(argv: readonly string[], program: Command, env: Record<string, string | undefined>): readonly string[] {
  const [name, ...rest] = argv
  const command = program.commands.find((candidate) => candidate.name() === name)
  if (command === undefined || !isThroughNpm(env) || !SCRIPTS.includes(env.npm_lifecycle_event!)) return argv
  const options = command.options.filter(({ long }) => !NPMS_OWN.includes(long!))
  const isGiven = ({ long }: Option) => rest.some((word) => word.split('=')[0] === long)
  const taken = options
    .flatMap((option) => (isGiven(option) ? [] : valuesOf(option, env).map((value) => ({ option, value }))))
    // Last what may take the next word: `--resume FOLDER`.
    .sort((a, b) => Number(a.option.optional) - Number(b.option.optional))
  for (const variable of [...options.map(variableOf), 'npm_config_long']) delete env[variable]
  const parted = taken.filter(({ option, value }) => option.required && value === NO_VALUE).map(({ option }) => option.long)
  if (parted.length > 0) {
    const message = `npm took ${parted.join(', ')} for itself, because no -- reached it. Write -- before the flags, and in PowerShell npm.cmd for npm, as in npm.cmd run grapevine -- ${name} ${parted[0]} VALUE.`
    throw new GrapevineError('usage', 'local', message)
  }
  return [name!, ...taken.map(({ option, value }) => (value === NO_VALUE ? option.long! : `${option.long}=${value}`)), ...rest]
}

/** One for each time that npm has seen the flag. */
function valuesOf(option: Option, env: Variables): string[] {
  // npm reads it as its own -l -a -n.
  if (option.long === '--lan' && env.npm_config_long === 'true' && env.npm_config_all === 'true') return [NO_VALUE]
  const value = env[variableOf(option)]
  // npm writes false as nothing.
  if (option.negate) return value === '' ? [NO_VALUE] : []
  return value === NO_VALUE || (value && (option.required || option.optional)) ? value.split(BETWEEN_VALUES) : []
}

function variableOf({ long }: Option): string {
  return `npm_config_${long!.replace(/^--(no-)?/, '').replaceAll('-', '_')}`
}

/**
 * The command line's entry point. It finds and runs the command, and turns any error into messages on stderr (with --json also an `error`
 * event on stdout) and an exit code.
 */

import { readFile } from 'node:fs/promises'
import { Command, CommanderError, Help } from 'commander'
import { terminalSafe } from '../observe/format.ts'
import { BAD_USAGE, DONE, exitCodeOf } from '../session/exit.ts'
import type { Context } from '../session/io.ts'
import { type Io, processIo } from '../session/io.ts'
import { programOf, withProgram } from '../session/program-words.ts'
import { absolutePath } from '../session/typed-path.ts'
import { GrapevineError, messageOf, usageError } from '../util/errors.ts'
import { nearest } from '../util/nearest.ts'
import { ownFile } from '../util/own-files.ts'
import { resolvePrintedPaths } from '../util/shell/command.ts'
import { examples } from './command.ts'
import { addCompare } from './commands/compare.ts'
import { addCompletion } from './commands/completion.ts'
import { addDashboard } from './commands/dashboard.ts'
import { addEnvs } from './commands/envs.ts'
import { addEval } from './commands/eval.ts'
import { addExport } from './commands/export.ts'
import { addInvite } from './commands/invite.ts'
import { addJoin } from './commands/join.ts'
import { addKeygen } from './commands/keygen.ts'
import { addLogs } from './commands/logs.ts'
import { addMeet } from './commands/meet.ts'
import { addPause, addResume } from './commands/pause.ts'
import { addPeers } from './commands/peers.ts'
import { addReport } from './commands/report.ts'
import { addRuns } from './commands/runs.ts'
import { addSimulate } from './commands/simulate.ts'
import { addStart } from './commands/start.ts'
import { addStatus } from './commands/status.ts'
import { addStop } from './commands/stop.ts'
import { LINGER_MS } from './limits.ts'
import { takeNpmFlags } from './typed/npm-flags.ts'
import { restoreValues } from './typed/values.ts'
import { unknownFlag } from './unknown-flag.ts'

/**
 * Resolves with the exit code. `takeOver` removes the signal handlers of the start script grapevine.cjs, and is called when a command
 * installs its own.
 */
export async function main(argv: readonly string[], takeOver: () => void): Promise<number> {
  resolvePrintedPaths(absolutePath)
  const code = await run(argv, processIo(takeOver))
  // The command is over, so a signal now only ends the process.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGBREAK'] as const) process.on(signal, () => process.exit(code))
  // Nothing should be left running; a stray handle must not keep the process.
  setTimeout(() => process.exit(code), LINGER_MS).unref()
  return code
}

export async function run(words: readonly string[], io: Io): Promise<number> {
  let argv = asFlags(words)
  let code = DONE
  const program = buildProgram({ io, version: await packageVersion() }, (given) => {
    code = given
  })
  try {
    argv = takeNpmFlags(argv, program, io.env)
    if (argv.length === 0) program.outputHelp({ error: true })
    else await program.parseAsync(argv, { from: 'user' })
    return argv.length === 0 ? BAD_USAGE : code
  } catch (error) {
    if (error instanceof CommanderError) {
      if (error.exitCode === 0) return DONE
      return report(usageError(usageMessage(error, program, argv)), argv, io)
    }
    return report(await withoutTypedText(error, argv), argv, io)
  }
}

/** Rewrites `help`, `help COMMAND` and `version` as the equivalent flags. */
function asFlags([first, ...rest]: readonly string[]): readonly string[] {
  if (first === 'help') return [...rest, '--help']
  return first === 'version' ? ['--version', ...rest] : first === undefined ? [] : [first, ...rest]
}

function buildProgram(context: Context, finish: (code: number) => void): Command {
  const { out, err } = context.io
  const program = new Command('grapevine')
    .version(context.version, '-v, --version', 'print the version')
    .helpOption('-h, --help', 'show this help')
    .helpCommand(false)
    .exitOverride()
    .hook('preAction', (_, command) => restoreValues(command, process.platform))
    .showSuggestionAfterError(false)
    .configureOutput({
      writeOut: (text) => out.write(text),
      writeErr: (text) => err.write(text),
      // Silence commander, because `run` reports errors itself.
      outputError: () => undefined,
      getOutHelpWidth: () => Math.min(80, out.columns),
      getErrHelpWidth: () => Math.min(80, err.columns),
    })
    // Drop the leading empty line, so that the help fits a small terminal.
    .addHelpText('after', examples('grapevine start --help').trimStart())
  for (const add of [
    addStart,
    addJoin,
    addStatus,
    addDashboard,
    addLogs,
    addStop,
    addPause,
    addResume,
    addInvite,
    addMeet,
    addKeygen,
    addPeers,
    addRuns,
    addEval,
    addExport,
    addReport,
    addSimulate,
    addCompare,
    addEnvs,
    addCompletion,
  ])
    add(program, context, finish)
  for (const command of program.commands) {
    command.helpOption('-h, --help', 'show this help')
    // Stop commander from appending defaults, because the descriptions already name them.
    command.configureHelp({ ...command.configureHelp(), optionDescription: (option) => option.description })
  }
  // Show one line per command, so that the list fits a small terminal. This must come last, because commands added later would inherit it.
  program.configureHelp({
    subcommandTerm: (command) => command.name(),
    visibleOptions: () => [],
    formatHelp: (command, help) => Help.prototype.formatHelp.call(help, command, help).replace('\n\nCommands:', ''),
  })
  return program
}

/** A sentence that says what is not understood and what was probably meant. */
function usageMessage(error: CommanderError, program: Command, argv: readonly string[]): string {
  const command = program.commands.find((candidate) => candidate.name() === argv[0])
  const [, word = ''] = /'([^']*)'/.exec(error.message) ?? []
  const help = `see ${['grapevine', command?.name(), '--help'].filter(Boolean).join(' ')}`
  switch (error.code) {
    case 'commander.unknownOption':
      return unknownFlag(command ?? program, word.split('=')[0]!)
    case 'commander.unknownCommand': {
      const names = program.commands.map((candidate) => candidate.name())
      const [close] = nearest(word, names, 1)
      return `There is no command "${word}"; ${close === undefined ? 'grapevine --help lists those that there are.' : `did you mean ${close}?`}`
    }
    case 'commander.missingArgument': {
      const meaning = command?.registeredArguments.find((argument) => argument.name() === word)?.description
      return `${command?.name()} needs <${word}>: ${meaning}; ${help}.`
    }
    case 'commander.optionMissingArgument':
      return `${word} needs a value; ${help}.`
    case 'commander.excessArguments':
      return `${command?.name()} takes no more arguments, so "${command?.args[0] ?? argv.at(-1)}" is too many; ${help}.`
    default:
      return `${error.message.replace(/^error: /, '')}; ${help}.`
  }
}

/** Takes the private arguments of the command line out of an environment's error. The modules are loaded only now, to keep `--help` fast. */
async function withoutTypedText(error: unknown, argv: readonly string[]): Promise<unknown> {
  const sets = argv.map((word) => word.replace(/^--set=/, '')).filter((word) => word.startsWith('env.'))
  if (sets.length === 0) return error
  const [{ withoutQuotedOptions }, { earlyOptions, parsable }] = await Promise.all([
    import('../envs/identity/privacy/text.ts'),
    import('../settings/assignments.ts'),
  ])
  return withoutQuotedOptions(error, earlyOptions(parsable(sets)))
}

function report(error: unknown, argv: readonly string[], io: Io): number {
  const known = error instanceof GrapevineError
  const message = messageOf(error)
  if (argv.includes('--json')) io.out.write(`${JSON.stringify({ event: 'error', code: known ? error.code : 'failed', message })}\n`)
  for (const line of message.split('\n')) io.err.write(`grapevine: ${terminalSafe(withProgram(line, programOf(io)))}\n`)
  // An unexpected error is a bug in Grapevine, and the stack is needed to fix it.
  if (!known && error instanceof Error && error.stack !== undefined) io.err.write(`${error.stack}\n`)
  return exitCodeOf(error)
}

async function packageVersion(): Promise<string> {
  const text = await readFile(ownFile('../package.json'), 'utf8')
  return (JSON.parse(text) as { version: string }).version
}

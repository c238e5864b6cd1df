/**
 * Works out the command that starts this program, for lines that the user pastes. If the Python package started this process, the command
 * is the one that the package supplies. If npm started it, the command goes through npm. Otherwise the command is `grapevine` if the shell
 * would find this same file under that name, or else the paths of node and grapevine.cjs. The command works in any folder of this machine.
 */
import { readFileSync, realpathSync } from 'node:fs'
import { delimiter, dirname, join, relative } from 'node:path'
import { quoted, quotedProgram } from '../util/shell/quoted.ts'
import { isThroughNpm, type Shell, userShell, type Variables } from '../util/shell/user-shell.ts'

export interface Started {
  readonly env: Variables
  readonly shell: Shell
  /** The path of grapevine.cjs as it was invoked: process.argv[1]. */
  readonly launcher: string
  /** process.execPath */
  readonly node: string
  readonly cwd: string
  /** Set for a command that is pasted on another machine, where this machine's absolute paths mean nothing. */
  readonly isRemote?: boolean
}

/** The command that starts this program, for the current process. */
export function programOf({ env }: Pick<Started, 'env'>, isRemote = false): string {
  const shell = userShell(process.platform, env)
  return programWords({ env, shell, launcher: process.argv[1] ?? '', node: process.execPath, cwd: process.cwd(), isRemote })
}

/**
 * Replaces `grapevine` with `program` in a message's commands to paste: those with arguments that follow a colon, a bracket, a backtick or
 * "then". Mere mentions of a command are left alone.
 */
export function withProgram(message: string, program: string): string {
  return message.replace(/(?<=`|: |\(|then )grapevine(?= [a-z]+ (?!--help))/g, () => program)
}

export function programWords({ env, shell, launcher, node, cwd, isRemote }: Started): string {
  if (env.GRAPEVINE_COMMAND !== undefined) return env.GRAPEVINE_COMMAND
  const onWindows = shell !== 'sh'
  // With forward slashes, most paths need no quotes in any Windows shell.
  const slashed = (file: string) => (onWindows ? file.replaceAll('\\', '/') : file)
  // npm runs scripts in the package's folder, so `cwd` is that folder. `--prefix` makes the command work from anywhere.
  const prefix = isRemote ? '' : ` --prefix ${quoted(slashed(cwd), shell)}`
  // PowerShell prefers npm's .ps1 files, which its version 5.1 refuses to run by default, and older versions of npm.ps1 also drop the `--`.
  // So name npm.cmd.
  if (isThroughNpm(env)) return `${onWindows && shell !== 'git-bash' ? 'npm.cmd' : 'npm'}${prefix} run grapevine --`
  // Ignore PATH under `npx` or `npm exec`, because the entries that they add are gone when the user pastes the line.
  const path = env.npm_command === 'exec' ? [] : (env.PATH ?? env.Path ?? '').split(delimiter)
  const finds = (name: string, file: string) => firstOnPath(path, onWindows ? [`${name}.exe`, `${name}.cmd`] : [name]) === real(file)
  if (finds('grapevine', launcher)) return shell === 'legacy-powershell' ? 'grapevine.cmd' : 'grapevine'
  const shown = relative(cwd, launcher)
  const short = isRemote && shown !== '' && !shown.startsWith('..') && shown.length < launcher.length ? shown : launcher
  return `${finds('node', node) ? 'node' : quotedProgram(slashed(node), shell)} ${quoted(slashed(short), shell)}`
}

/** The file that the shell would run for the first of `names` that it finds. */
function firstOnPath(path: readonly string[], names: readonly string[]): string | null {
  for (const file of path.flatMap((folder) => (folder === '' ? [] : names.map((name) => join(folder, name))))) {
    const found = real(file)
    if (found !== undefined) return file.endsWith('.cmd') ? shimTarget(file) : found
  }
  return null
}

/**
 * The script that an npm .cmd shim runs. On Windows, npm writes a batch file instead of a link, and that file names the script relative to
 * its own folder.
 */
function shimTarget(shim: string): string | null {
  try {
    const [, script] = /"%~?dp0%?\\([^"]+)" +%\*/.exec(readFileSync(shim, 'utf8')) ?? []
    return script === undefined ? null : realpathSync(join(dirname(shim), ...script.split('\\')))
  } catch {
    return null
  }
}

function real(path: string): string | undefined {
  try {
    return realpathSync(path)
  } catch {
    return undefined
  }
}

/**
 * How to write this program's name so that a pasted line starts it: as the package for Python says where that started it, through npm where npm did, by
 * its bare name where the shell would find this very file, else by the path of node and of the launcher.
 */
import { realpathSync } from 'node:fs'
import { delimiter, join, relative } from 'node:path'
import { quoted } from '../util/shell/quoted.ts'

export interface Started {
  readonly env: Readonly<Record<string, string | undefined>>
  /** The launcher as it was named: process.argv[1]. */
  readonly launcher: string
  /** process.execPath */
  readonly node: string
  readonly cwd: string
}

/** Of this process. */
export function programOf({ env }: Pick<Started, 'env'>): string {
  return programWords({ env, launcher: process.argv[1] ?? '', node: process.execPath, cwd: process.cwd() })
}

/** A message whose commands to paste, those with arguments after a colon, a bracket or a backtick, begin with `program`. Mentions of a command stay short. */
export function withProgram(message: string, program: string): string {
  return message.replace(/(?<=`|: |\(|then )grapevine(?= [a-z]+ (?!--help))/g, () => program)
}

export function programWords({ env, launcher, node, cwd }: Started): string {
  if (env.GRAPEVINE_COMMAND !== undefined) return env.GRAPEVINE_COMMAND
  if (env.npm_package_name === 'grapevine-rl' && (env.npm_lifecycle_event ?? '') !== '') return 'npm run grapevine --'
  // What `npx` or `npm exec` put into PATH is gone when the line is pasted.
  const path = env.npm_command === 'exec' ? [] : (env.PATH ?? env.Path ?? '').split(delimiter)
  const finds = (name: string, file: string) => firstOnPath(path, name) === real(file)
  if (finds('grapevine', launcher)) return 'grapevine'
  const shown = relative(cwd, launcher)
  const short = shown !== '' && !shown.startsWith('..') && shown.length < launcher.length ? shown : launcher
  return `${finds('node', node) ? 'node' : quoted(node)} ${quoted(short)}`
}

function firstOnPath(path: readonly string[], name: string): string | null {
  for (const folder of path) {
    const found = folder === '' ? null : real(join(folder, name))
    if (found !== null) return found
  }
  return null
}

function real(path: string): string | null {
  try {
    return realpathSync(path)
  } catch {
    return null
  }
}

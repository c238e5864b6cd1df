/**
 * Paths and addresses as they were meant, whichever shell passed them on. cmd and Windows PowerShell leave `~` as it is, and so does sh after `=`; Git
 * Bash takes a multiaddr for a path. What a flag or argument takes is read from its placeholder in the help.
 */
import { existsSync } from 'node:fs'
import type { Command } from 'commander'
import { homeFolder } from '../../platform/node/data-folder.ts'

/** Placeholders, and the flags whose placeholder names something else that a path may stand for. */
const TAKES_PATH = /[<[|](file|folder|module|path)\b|^--(env|check|partner) /
const TAKES_ADDRESS = /[<[]addr(ess)?\b/

/** `C:/Program Files/Git/ip4/HOST/tcp/PORT`; with the colons of IPv6 it becomes a list of paths, with backslashes and semicolons. */
const CONVERTED_ADDRESS = /^[a-z]:(?:\/.*?)??(\/(?:ip[46]|dns[46]?)\/[^/]+(?:\/tcp\b.*)?)$/i

/** Changes what commander has parsed for `command`, before its action reads it. */
export function restoreValues(command: Command, platform: string): void {
  const restored = (term: string, value: unknown): unknown => {
    if (Array.isArray(value)) return value.map((one) => restored(term, one))
    if (typeof value !== 'string') return value
    return TAKES_PATH.test(term) ? meantPath(value, platform) : TAKES_ADDRESS.test(term) ? meantAddress(value) : value
  }
  for (const option of command.options) {
    const name = option.attributeName()
    if (command.getOptionValueSource(name) === 'cli')
      command.setOptionValueWithSource(name, restored(option.flags, command.getOptionValue(name)), 'cli')
  }
  // No command has more than one kind of argument.
  const term = `<${command.registeredArguments[0]?.name()}>`
  command.args = restored(term, command.args) as string[]
  command.processedArgs = restored(term, command.processedArgs) as unknown[]
}

/** A folder that is really named `~` keeps its name: releases made such. */
function meantPath(typed: string, platform: string): string {
  // cmd and PowerShell 5.1 make a quote of the backslash that completion puts at the end of "a folder\". No name on Windows has one.
  const text = platform === 'win32' ? typed.replace(/^([^"]+)"$/, '$1') : typed
  const [, prefix = '', path = ''] = /^(graph:)?(.*)$/s.exec(text)!
  const isInHome = (platform === 'win32' ? /^~([/\\]|$)/ : /^~(\/|$)/).test(path)
  return isInHome && !existsSync(path) ? prefix + homeFolder() + path.slice(1) : text
}

function meantAddress(typed: string): string {
  return CONVERTED_ADDRESS.exec(typed.replaceAll('\\', '/'))?.[1]?.replaceAll(';', ':') ?? typed
}

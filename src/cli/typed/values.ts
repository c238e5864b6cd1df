/**
 * Repairs paths and addresses that a shell has passed on differently than the user meant. cmd and Windows PowerShell do not expand `~`, nor
 * does sh after `=`. Git Bash converts a multiaddr as if it were a path. The placeholder in the help tells which kind of value a flag or
 * argument takes.
 */
import { existsSync } from 'node:fs'
import type { Command } from 'commander'
import { homeFolder } from '../../platform/node/data-folder.ts'

/** Matches the placeholders of paths, and the flags that also accept a path although their placeholder says otherwise. */
const TAKES_PATH = /[<[|](file|folder|module|path)\b|^--(env|check|partner) /
const TAKES_ADDRESS = /[<[]addr(ess)?\b/

/**
 * Matches a multiaddr that Git Bash has converted, such as `C:/Program Files/Git/ip4/HOST/tcp/PORT`. An IPv6 address, with its colons,
 * becomes a list of paths with backslashes and semicolons.
 */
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
  // No command has more than one kind of positional argument, so the first one's placeholder applies to all.
  const term = `<${command.registeredArguments[0]?.name()}>`
  command.args = restored(term, command.args) as string[]
  command.processedArgs = restored(term, command.processedArgs) as unknown[]
}

/** Expands a leading `~`, unless a path with that literal name exists. Earlier releases created such folders. */
function meantPath(typed: string, platform: string): string {
  // Drop a trailing quote, which no Windows file name can contain. cmd and PowerShell 5.1 produce it from the final backslash that
  // completion adds to "a folder\".
  const text = platform === 'win32' ? typed.replace(/^([^"]+)"$/, '$1') : typed
  const [, prefix = '', path = ''] = /^(graph:)?(.*)$/s.exec(text)!
  const isInHome = (platform === 'win32' ? /^~([/\\]|$)/ : /^~(\/|$)/).test(path)
  return isInHome && !existsSync(path) ? prefix + homeFolder() + path.slice(1) : text
}

function meantAddress(typed: string): string {
  return CONVERTED_ADDRESS.exec(typed.replaceAll('\\', '/'))?.[1]?.replaceAll(';', ':') ?? typed
}

import type { Command } from 'commander'
import { meantPath, TAKES_PATH } from '../../session/typed-path.ts'

const TAKES_ADDRESS = /[<[]addr(ess)?\b/

/**
 * Matches a multiaddr that Git Bash has converted, such as `C:/Program Files/Git/ip4/HOST/tcp/PORT`. An IPv6 address, with its colons,
 * becomes a list of paths with backslashes and semicolons.
 */
const CONVERTED_ADDRESS = /^[a-z]:(?:\/.*?)??(\/(?:ip[46]|dns[46]?)\/[^/]+(?:\/tcp\b.*)?)$/i

/** Undoes what the shell did to the paths and addresses that commander has parsed for `command`. Call this before the command's action. */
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
  // No command has more than one kind of positional argument, so the first argument's placeholder applies to all of them.
  const term = `<${command.registeredArguments[0]?.name()}>`
  command.args = restored(term, command.args) as string[]
  command.processedArgs = restored(term, command.processedArgs) as unknown[]
}

function meantAddress(typed: string): string {
  return CONVERTED_ADDRESS.exec(typed.replaceAll('\\', '/'))?.[1]?.replaceAll(';', ':') ?? typed
}

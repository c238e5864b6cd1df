/** Guesses from environment variables which shell a printed command will be pasted into. */

export type Variables = Readonly<Record<string, string | undefined>>

/**
 * `powershell` is version 7, which quotes a program's arguments itself. `legacy-powershell` passes them unquoted, as Windows PowerShell 5.1
 * does for every program, and version 7 does for npm.cmd.
 */
export type Shell = 'sh' | 'git-bash' | 'cmd' | 'powershell' | 'legacy-powershell'

/**
 * On Windows, cmd is assumed if there is no sign of another shell. Its own variable PROMPT proves little, because every .cmd launcher sets
 * it too.
 */
export function userShell(platform: string = globalThis.process?.platform, env: Variables = globalThis.process?.env): Shell {
  if (platform !== 'win32') return 'sh'
  if (env.MSYSTEM) return 'git-bash'
  // Git Bash and Python convert the names of environment variables to upper case.
  const modules = (env.PSModulePath ?? env.PSMODULEPATH ?? '').split(';')
  if (modules.some((folder) => /powershell[\\_]7|\\Users\\.*\\PowerShell\\Modules/i.test(folder)))
    return isThroughNpm(env) ? 'legacy-powershell' : 'powershell'
  // Windows sets the system's module folders for all programs. Only PowerShell adds the user's folder, and adds .CPL to PATHEXT.
  const hasOwn = modules.some((folder) => /\\Users\\.*\\WindowsPowerShell\\Modules/i.test(folder))
  if (hasOwn || /\.CPL\b/i.test(env.PATHEXT ?? '')) return 'legacy-powershell'
  // SHELL without PROMPT indicates Cygwin, which quotes like Git Bash.
  return env.SHELL && !env.PROMPT ? 'git-bash' : 'cmd'
}

/** Whether `npm run` started this program, in a git clone of Grapevine. */
export function isThroughNpm(env: Variables): boolean {
  return env.npm_package_name === 'grapevine-rl' && (env.npm_lifecycle_event ?? '') !== ''
}

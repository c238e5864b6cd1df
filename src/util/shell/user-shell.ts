/** The shell that a printed command will be pasted into, as far as the environment shows it. */

export type Variables = Readonly<Record<string, string | undefined>>

/**
 * `powershell`: version 7, which quotes a program's arguments itself. `legacy-powershell`: it puts them into the command line as they are, which
 * Windows PowerShell 5.1 does for every program, and 7 for npm.cmd.
 */
export type Shell = 'sh' | 'git-bash' | 'cmd' | 'powershell' | 'legacy-powershell'

/** cmd's own mark, PROMPT, says little: every .cmd file that starts a program sets it, too. So it is the shell where no other has left one. */
export function userShell(platform: string = globalThis.process?.platform, env: Variables = globalThis.process?.env): Shell {
  if (platform !== 'win32') return 'sh'
  if (env.MSYSTEM) return 'git-bash'
  // Git Bash and Python pass names on in upper case.
  const modules = (env.PSModulePath ?? env.PSMODULEPATH ?? '').split(';')
  if (modules.some((folder) => /powershell[\\_]7|\\Users\\.*\\PowerShell\\Modules/i.test(folder)))
    return isThroughNpm(env) ? 'legacy-powershell' : 'powershell'
  // Windows sets the system's folders of modules for all programs; PowerShell adds the user's, and .CPL to PATHEXT.
  const hasOwn = modules.some((folder) => /\\Users\\.*\\WindowsPowerShell\\Modules/i.test(folder))
  if (hasOwn || /\.CPL\b/i.test(env.PATHEXT ?? '')) return 'legacy-powershell'
  // Cygwin's.
  return env.SHELL && !env.PROMPT ? 'git-bash' : 'cmd'
}

/** Whether a script of the clone's package.json started this program. */
export function isThroughNpm(env: Variables): boolean {
  return env.npm_package_name === 'grapevine-rl' && (env.npm_lifecycle_event ?? '') !== ''
}

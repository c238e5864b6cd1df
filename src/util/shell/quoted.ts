/**
 * One word of a command that a person pastes into a shell. On Windows the shell is a guess, so a word has the form that cmd, PowerShell and Git Bash
 * all read alike, wherever there is one.
 */
import { type Shell, userShell } from './user-shell.ts'

/** zsh expands a leading =, and PowerShell a leading @. */
const BARE_IN_SH = /^[\w%+:,./-][\w@%+=:,./-]*$/
/** PowerShell makes a list at a comma and splits what begins with a dash; Git Bash eats backslashes. */
const BARE_ON_WINDOWS = /^[\w+:./][\w+=:./-]*$/
/** What one of Windows' shells reads even in double quotes, or cmd once PowerShell has taken the quotes off. */
const SPECIAL_IN_QUOTES = /["“”„$`%!&|<>^]|\\\\|\\$|^$/

export function quoted(word: string, shell: Shell = userShell()): string {
  if (shell === 'sh') return BARE_IN_SH.test(word) ? word : forSh(word)
  if (BARE_ON_WINDOWS.test(word)) return word
  if (!SPECIAL_IN_QUOTES.test(word)) return `"${word}"`
  if (shell === 'git-bash') return forSh(word)
  if (shell === 'cmd') return forCmd(word)
  return forPowerShell(shell === 'powershell' ? word : forCmd(word))
}

/** The path of a program as the first word. PowerShell takes a quoted one for text, unless & calls it. */
export function quotedProgram(path: string, shell: Shell): string {
  const isPowerShell = shell === 'powershell' || shell === 'legacy-powershell'
  const word = quoted(path, isPowerShell ? 'powershell' : shell)
  return isPowerShell && word !== path ? `& ${word}` : word
}

function forSh(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`
}

/** Typographic quotes end a text, too. */
function forPowerShell(word: string): string {
  return `'${word.replace(/['‘’‚‛]/g, '$&$&')}'`
}

/**
 * As the C runtime reads a command line: a quote is doubled, and so are the backslashes before one. cmd expands %NAME% even in quotes, so the quotes
 * end around each %, and become part of a name that no variable has.
 */
function forCmd(word: string): string {
  const inQuotes = (part: string) => `"${part.replace(/\\+(?="|$)/g, '$&$&').replaceAll('"', '""')}"`
  return word.split('%').map(inQuotes).join('%')
}

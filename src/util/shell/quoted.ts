/**
 * Quotes one word of a command that a user will paste into a shell. On Windows the shell is only a guess, so a form that cmd, PowerShell
 * and Git Bash all read alike is used whenever there is one.
 */
import { type Shell, userShell } from './user-shell.ts'

/** Words that need no quotes in a POSIX shell. A leading = or @ is excluded, because zsh expands the first and PowerShell the second. */
const BARE_IN_SH = /^[\w%+:,./-][\w@%+=:,./-]*$/
/**
 * Words that need no quotes on Windows. PowerShell treats a comma as a list and splits a word that starts with a dash, and Git Bash drops
 * backslashes.
 */
const BARE_ON_WINDOWS = /^[\w+:./][\w+=:./-]*$/
/** Text that some Windows shell interprets even inside double quotes, or that cmd interprets after PowerShell has removed the quotes. */
const SPECIAL_IN_QUOTES = /["“”„$`%!&|<>^]|\\\\|\\$|^$/

export function quoted(word: string, shell: Shell = userShell()): string {
  if (shell === 'sh') return BARE_IN_SH.test(word) ? word : forSh(word)
  if (BARE_ON_WINDOWS.test(word)) return word
  if (!SPECIAL_IN_QUOTES.test(word) && !/\p{Cc}/u.test(word)) return `"${word}"`
  if (shell === 'git-bash') return forSh(word)
  if (shell === 'cmd') return forCmd(word)
  return forPowerShell(shell === 'powershell' ? word : forCmd(word))
}

/** Quotes a program's path as the first word of a command. PowerShell treats a quoted path as a string unless & precedes it. */
export function quotedProgram(path: string, shell: Shell): string {
  const isPowerShell = shell === 'powershell' || shell === 'legacy-powershell'
  const word = quoted(path, isPowerShell ? 'powershell' : shell)
  return isPowerShell && word !== path ? `& ${word}` : word
}

/**
 * Control characters cannot be printed, so printf makes a word that has any, which works in every sh. `$(...)` drops line feeds at the end,
 * so those are written as `$'\n'`, which an older dash lacks.
 */
function forSh(word: string): string {
  if (!/\p{Cc}/u.test(word)) return `'${word.replaceAll("'", "'\\''")}'`
  const octal = (letter: string) => [...new TextEncoder().encode(letter)].map((byte) => `\\0${byte.toString(8).padStart(3, '0')}`).join('')
  const start = word.replace(/(?<!\n)\n+$/, '')
  return `"$(printf %b '${start.replace(/[\p{Cc}\\'!]/gu, octal)}')"${String.raw`$'\n'`.repeat(word.length - start.length)}`
}

/** Typographic quotes are doubled too, because PowerShell also ends a string at them. Control characters are given by their codes. */
function forPowerShell(word: string): string {
  const text = `'${word.replace(/['‘’‚‛]/g, '$&$&')}'`
  const spelled = text.replace(/\p{Cc}/gu, (control) => `' + [char]${control.charCodeAt(0)} + '`)
  return spelled === text ? text : `(${spelled})`
}

/**
 * Quotes for the C runtime's command-line parser: a quote is doubled, and so are the backslashes before one. cmd expands %NAME% even inside
 * quotes, so each % is placed outside them. The quotes then become part of the variable's name, which matches no variable.
 */
function forCmd(word: string): string {
  const inQuotes = (part: string) => `"${part.replace(/\\+(?="|$)/g, '$&$&').replaceAll('"', '""')}"`
  return word.split('%').map(inQuotes).join('%')
}

/** Words of a command that a person pastes into a shell. */

export function quoted(word: string): string {
  return /^[\w@%+=:,./\\-]+$/.test(word) ? word : process.platform === 'win32' ? `"${word}"` : `'${word.replaceAll("'", "'\\''")}'`
}

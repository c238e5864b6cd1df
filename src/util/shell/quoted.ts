/** One word of a command that a person pastes into a shell. */

export function quoted(word: string, windows: boolean = globalThis.process?.platform === 'win32'): string {
  if (windows) return /^[\w+=:./\\-]+$/.test(word) ? word : `"${word}"`
  // zsh expands a leading =.
  return /^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
}

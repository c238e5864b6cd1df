/** Browser substitute for the command that replaces a stored run. A tab has no command line. */

export function orSuccessor(): string {
  return ''
}

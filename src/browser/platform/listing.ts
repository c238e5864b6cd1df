/** The files of an environment: a tab runs built-in ones only, which have none. */

export function listFiles(): null {
  return null
}

/** The files of an environment: a tab runs built-in ones only, which have none. */

export function listFiles(): null {
  return null
}

export function argumentDigest(path: string): never {
  throw new Error(`A browser tab cannot read ${path}.`)
}

export function isFileOf(): false {
  return false
}

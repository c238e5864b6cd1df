/** Browser substitute for listing an environment's files. A tab runs only built-in environments, which have no files. */

export function listFiles(): null {
  return null
}

export function argumentDigest(path: string): never {
  throw new Error(`A browser tab cannot read ${path}.`)
}

export function isOutput(): false {
  return false
}

export function isFileOf(): false {
  return false
}

/** The name of a stored format in a file's metadata, such as "grapevine policy 1": the kind of file, and then the version of its format. */

/** The version that `format` states, or null if it names another `kind` of file. */
export function versionIn(format: string | undefined, kind: string): number | null {
  const [, named, version] = /^(.*) ([1-9]\d*)$/.exec(format ?? '') ?? []
  return named === kind ? Number(version) : null
}

/** The sentence for a file whose `format` is later than those that this program reads. */
export function laterFormatText(file: string, format: string): string {
  return `${file} has the format "${format}" of a later Grapevine, so upgrade Grapevine on this machine to open it.`
}

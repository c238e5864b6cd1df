/**
 * Grapevine's own files, by their paths below `src`, which the built package has below `lib`. Bundling moves modules, so no other one may use its own
 * URL. This one is one folder deep in both trees; scripts/build-bundle.ts checks that.
 */

/** Whether the sources run, not the built package. */
export const IS_SOURCE: boolean = import.meta.url.endsWith('.ts')

export function ownFile(path: string): URL {
  return new URL(`../${path}`, import.meta.url)
}

/** A module that is loaded by its URL, such as a thread's entry. `path` has no extension. */
export function ownEntry(path: string): URL {
  return ownFile(`${path}${IS_SOURCE ? '.ts' : '.js'}`)
}

/**
 * Locates Grapevine's own files by their paths below `src`, which is `lib` in the built package. Bundling moves modules, so no other module
 * may rely on its own URL. This module is one folder deep in both trees, which scripts/build-bundle.ts checks.
 */

/** True if Grapevine is running from its TypeScript sources, and false in the built package. */
export const IS_SOURCE: boolean = import.meta.url.endsWith('.ts')

export function ownFile(path: string): URL {
  return new URL(`../${path}`, import.meta.url)
}

/** A module that is loaded by its URL, such as a thread's entry. `path` has no extension. */
export function ownEntry(path: string): URL {
  return ownFile(`${path}${IS_SOURCE ? '.ts' : '.js'}`)
}

/**
 * Locates Grapevine's own files by their paths below `src`, which is `lib` in the built package. Bundling moves modules, so no other module
 * may rely on its own URL. This module is one folder deep in both trees, which scripts/build-bundle.ts checks.
 */

/** True if Grapevine is running from its TypeScript sources, and false in the built package. */
export const IS_SOURCE: boolean = import.meta.url.endsWith('.ts')

export function ownFile(path: string): URL {
  return new URL(`../${path}`, import.meta.url)
}

/** The URL of a module that is loaded by URL, such as a worker thread's entry point. `path` has no extension. */
export function ownEntry(path: string): URL {
  return ownFile(`${path}${IS_SOURCE ? '.ts' : '.js'}`)
}

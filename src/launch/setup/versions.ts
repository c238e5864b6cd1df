/** Finds the versions of the packages that an environment or a script imports, and how a host's versions differ from the launcher's. */
import { outputOf } from './output.ts'

/** Versions by import name, plus the key `Python`. */
export type Versions = Readonly<Record<string, string>>

/**
 * Python code that prints the versions without importing the packages. Looking up a package whose name differs from its module's name takes
 * a second, so that is done only when needed.
 */
const VERSIONS_SCRIPT = `
import functools, json, sys
from importlib import metadata
owners = functools.lru_cache(None)(getattr(metadata, "packages_distributions", dict))
def version(package):
    return next((found.version for found in metadata.distributions(name=package)), None)
found = {name: version(name) or version(min(owners().get(name, [name]))) for name in sys.argv[1:]}
print(json.dumps({"Python": "%d.%d" % sys.version_info[:2], **{name: one for name, one in found.items() if one}}))`

/** The most differences that a warning lists. */
const MAX_SHOWN_DIFFERENCES = 8

/** The versions of `modules` in the interpreter `python`. The result is empty if that interpreter fails. */
export async function versionsIn(python: string, modules: readonly string[]): Promise<Versions> {
  return JSON.parse(/^\{"Python".*/m.exec((await outputOf(python, ['-c', VERSIONS_SCRIPT, ...modules])) ?? '')?.[0] ?? '{}')
}

/**
 * Describes the differing versions, or returns null if there are none. A local label such as +cpu in 2.1.0+cpu is ignored. A package that
 * the host lacks is ignored too, because importing it fails there anyway.
 */
export function differences(here: Versions, there: Versions): string | null {
  const release = (version: string) => version.split('+')[0]
  const names = Object.keys(here).filter((name) => name in there && release(there[name]!) !== release(here[name]!))
  const shown = names.slice(0, MAX_SHOWN_DIFFERENCES).map((name) => `${name} ${there[name]} (here ${here[name]})`)
  return names.length === 0
    ? null
    : `${shown.join(', ')}${names.length > MAX_SHOWN_DIFFERENCES ? ` and ${names.length - MAX_SHOWN_DIFFERENCES} more` : ''}`
}

/** The versions of the packages that an environment or a script imports, and how a host's differ from the launcher's. */
import { outputOf } from './output.ts'

/** By the name under which each is imported, and `Python`. */
export type Versions = Readonly<Record<string, string>>

/** Imports none of them. Finding a package whose name is not its module's takes a second, so that is done only where needed. */
const ASK = `
import functools, json, sys
from importlib import metadata
owners = functools.lru_cache(None)(getattr(metadata, "packages_distributions", dict))
def version(package):
    return next((found.version for found in metadata.distributions(name=package)), None)
found = {name: version(name) or version(min(owners().get(name, [name]))) for name in sys.argv[1:]}
print(json.dumps({"Python": "%d.%d" % sys.version_info[:2], **{name: one for name, one in found.items() if one}}))`

/** Differences that a warning names. */
const SHOWN = 8

/** Empty where `python` does not answer. */
export async function versionsIn(python: string, modules: readonly string[]): Promise<Versions> {
  return JSON.parse(/^\{"Python".*/m.exec((await outputOf(python, ['-c', ASK, ...modules])) ?? '')?.[0] ?? '{}')
}

/** null: none. A build's label, as in 2.1.0+cpu, is no difference, and a package that a host lacks fails there if it is needed. */
export function differences(here: Versions, there: Versions): string | null {
  const release = (version: string) => version.split('+')[0]
  const names = Object.keys(here).filter((name) => name in there && release(there[name]!) !== release(here[name]!))
  const shown = names.slice(0, SHOWN).map((name) => `${name} ${there[name]} (here ${here[name]})`)
  return names.length === 0 ? null : `${shown.join(', ')}${names.length > SHOWN ? ` and ${names.length - SHOWN} more` : ''}`
}

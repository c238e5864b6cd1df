/** What the code that a user of this machine named says about its origin. No instance is created. */
import { pickleOrigin } from './files/digest.ts'
import type { PickleOrigin } from './files/used.ts'
import { taskOf } from './python/tasks/names.ts'
import { findEnvironment } from './registry.ts'
import { sourceOf } from './source.ts'

export interface LocalOrigin extends PickleOrigin {
  readonly version: string
}

/** Throws the errors of the registry. */
export function localOrigin(id: string): LocalOrigin {
  const named = sourceOf(id).inPython ? taskOf(id) : null
  if (named !== null) return { version: named.version, ...('file' in named.task && pickleOrigin(named.task.file)) }
  const { version, origin } = findEnvironment(id)
  return { version, origin }
}

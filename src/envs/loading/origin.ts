/** What the code that a user of this machine named says about its origin. No instance is created. */

import type { PickleOrigin } from '../contract/used-files.ts'
import { pickleOrigin } from '../identity/files/digest.ts'
import { taskOf } from '../identity/python-names.ts'
import { sourceOf } from '../identity/source.ts'
import { findEnvironment } from '../registry.ts'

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

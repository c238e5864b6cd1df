/** What instances are created for. That fills `{role}` in their options, and decides how Python guards their files (grapevine_bridge/records). */
import type { InstanceUse } from '../ports/files.ts'
import { hasRole, USE } from './indexed.ts'
import type { Options } from './options.ts'
import { sourceOf } from './source.ts'

/** The subfolder of a data folder for copies of files that a check or an evaluation empties. */
export const COPIES_FOLDER = 'file-copies'

/** The options for instances of `id` with this use. Instances without one are checks. */
export function usedFor(id: string, options: Options, use: InstanceUse): Options {
  return sourceOf(id).inPython || hasRole(options) ? { ...options, [USE]: use } : options
}

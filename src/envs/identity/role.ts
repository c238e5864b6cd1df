/**
 * Records what instances are created for: training, evaluation or a check. That use replaces `{role}` in their options, and decides how
 * Python protects the files that they write (grapevine_bridge/records). JavaScript's threads are told by loading/records/guard.ts.
 */
import type { InstanceUse } from '../../ports/files.ts'
import { hasRole, USE } from '../contract/options/indexed.ts'
import type { Options } from '../contract/options/options.ts'
import { sourceOf } from './source.ts'

/**
 * The subfolder of a data folder that gets a backup of each file that an environment is about to overwrite during a check or an
 * evaluation.
 */
export const COPIES_FOLDER = 'file-copies'

/**
 * Adds `use` to the options for instances of `id`, if the environment needs to know it. Instances whose options state no use count as
 * checks.
 */
export function usedFor(id: string, options: Options, use: InstanceUse): Options {
  return sourceOf(id).inPython || hasRole(options) ? { ...options, [USE]: use } : options
}

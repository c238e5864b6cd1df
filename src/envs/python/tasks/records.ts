import { sourceOf } from '../../source.ts'

/**
 * Which logs and videos of a Python environment reach their real place. The others go to a scratch folder
 * (bridge/python/grapevine_bridge/records). Training keeps `all`. An evaluation that the user asked for keeps `new files` in another
 * environment than that of training, and in the same one only those in `new folders`. Any other instance keeps `none`, the default.
 */
export type KeptRecords = 'all' | 'new files' | 'new folders' | 'none'

/** A symbol, so that the option is never stored, compared or received from a peer. It does not survive a message to another thread. */
export const KEPT_RECORDS = Symbol('kept records')

type Options = Readonly<Record<string, unknown>>

/** The options for instances of `id` that keep these records. */
export function keepingRecords(id: string, options: Options, kept: KeptRecords): Options {
  return sourceOf(id).inPython ? { ...options, [KEPT_RECORDS]: kept } : options
}

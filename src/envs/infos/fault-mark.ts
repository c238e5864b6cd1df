/** The entry by which the last info of an episode says that a fault of that one instance ended it. The Python bridge writes it too. */

export const FAULT_MARK = 'grapevine/fault'

export function hasFaultMark(info: unknown): boolean {
  return typeof info === 'object' && info !== null && FAULT_MARK in info
}

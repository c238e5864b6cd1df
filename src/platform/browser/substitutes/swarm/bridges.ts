/** A page does not know the interfaces of its machine. */
export function bridgeHosts(): ReadonlySet<string> {
  return new Set()
}

/** Browser substitute that returns no addresses, because a page cannot list its machine's network interfaces. */
export function bridgeHosts(): ReadonlySet<string> {
  return new Set()
}

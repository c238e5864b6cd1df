/**
 * Browser substitute for finding the addresses of this machine's virtual network bridges, such as Docker's. It returns none, because a page
 * cannot list network interfaces.
 */
export function bridgeHosts(): ReadonlySet<string> {
  return new Set()
}

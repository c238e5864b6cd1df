/** The URL path at which daemons accept WebSockets from tabs. It contains part of the run id, so only those invited to the run know it. */

/** The number of hex digits of the run id in the path: too many to guess. */
const DIGITS = 32

export function tabPath(run: string): string {
  return `/swarm/${run.slice(0, DIGITS)}`
}

/** Between that path and a peer's id, this asks the daemon whether it has banned that peer. The answer is `true` or `false`. */
export const BAN_QUERY = '?banned='

/** Where daemons take the WebSockets of tabs: a path that only those know who were invited to the run. */

/** Hex digits of the run's id in it: too many to be guessed. */
const DIGITS = 32

export function tabPath(run: string): string {
  return `/swarm/${run.slice(0, DIGITS)}`
}

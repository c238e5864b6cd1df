/** Which ids are Python's, and which are of environments that a program steps itself. */

const PREFIX = 'gym:'
/** Of environments that a program steps itself. */
const PROGRAM_PREFIX = 'program:'

export function isBridged(id: string): boolean {
  return id.startsWith(PREFIX)
}

/**
 * How long an environment may take for one step before whoever watches its thread gives that up: `usualMs`, but for one in Python, whose child has a
 * deadline that the user chose, and is replaced by the bridge itself, and for one that a program steps when it likes.
 */
export function stepPatienceMs(id: string, usualMs: number): number {
  return isBridged(id) || isDriven(id) ? Number.POSITIVE_INFINITY : usualMs
}

/** Whether a program steps it itself, so that nobody else can play in it. */
export function isDriven(id: string): boolean {
  return id.startsWith(PROGRAM_PREFIX)
}

/** Whether `--env` names a file with the spaces of an agent, or a module's name stands for them. */
export function isAgentFile(file: string): boolean {
  return file.endsWith('.json')
}

/** The id of an environment that a program steps itself. */
export function programId(name: string): string {
  return PROGRAM_PREFIX + name
}

/** Is the rest a name that Gymnasium registers: no module to import, no path, always a version? Manifests have no other ids of Python's. */
export function isGymnasiumId(id: string): boolean {
  return /^gym:[A-Za-z0-9/_-]+-v\d+$/.test(id)
}

/** The id as Gymnasium knows it. */
export function gymnasiumId(id: string): string {
  return id.slice(PREFIX.length)
}

/** The warnings and advice for the user about a host's Python, packages, variables and logins. */
import { terminalSafe } from '../../observe/format.ts'
import { flag } from '../../util/advice.ts'
import { type DifferingVariable, variablesText } from '../variables.ts'

export interface HostWarning {
  readonly code: 'host_versions' | 'host_variables' | 'host_logout'
  readonly message: string
}

/**
 * The warnings about the host `name`. `versions` describes how the host's package versions differ. `remedy` says how to stop systemd from
 * killing the peers at logout. Each is null if there is no problem. `variables` are those that the environment's source names, and that
 * differ on the host. `forwarded` are those that the host already gets.
 */
export function hostWarnings(
  name: string,
  versions: string | null,
  remedy: string | null,
  variables: readonly DifferingVariable[] = [],
  forwarded: readonly string[] = [],
): HostWarning[] {
  const differs = `Host ${name} has other versions, so its environment may behave differently: ${terminalSafe(versions ?? '')}. Pin packages in ${flag('requirements', 'FILE')}, or name another Python with python= in a hosts file.`
  const ends = `Host ${name} ends a user's processes at logout (KillUserProcesses), so its peers may stop with the launcher; ${remedy}.`
  return [
    ...(versions === null ? [] : [{ code: 'host_versions', message: differs } as const]),
    ...(variables.length === 0 ? [] : [{ code: 'host_variables', message: variablesText(name, variables, forwarded) } as const]),
    ...(remedy === null ? [] : [{ code: 'host_logout', message: ends } as const]),
  ]
}

export function noSuchPython(python: string): string {
  return `python=${python} names no program there (a relative path begins in its home folder); correct it`
}

/** Adds advice to an error about a missing Python package. `requirements` is the file that was installed on the host, if any. */
export function withPythonHint(cause: string, requirements: string | undefined): string {
  return cause.replace(/^.*(does not have;|needs Python|is missing in|needs gymnasium|No module named).*/, (line) =>
    requirements === undefined
      ? `${line.replace(/\.$/, '')} (give ${flag('requirements', 'FILE')} to install packages, or name another Python with python= in a hosts file)`
      : `${line.replace(/; (install|upgrade) .*|\.$/, '')}; add it to ${requirements}`,
  )
}

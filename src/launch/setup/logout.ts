/**
 * With KillUserProcesses, systemd kills all processes of a login session at logout. A peer survives if it runs in a scope of the user's own
 * service manager and lingering is enabled for the user. Without KillUserProcesses the peer stays in its session, because the service
 * manager may also stop at logout. This file changes no system setting.
 */
import { outputOf } from './output.ts'

export interface Survival {
  /** A wrapper to put before the peer's command. systemd-run replaces itself with that command, so the process id stays the same. */
  readonly before: readonly string[]
  /** What the user must do if the peers would still be killed, or null. */
  readonly remedy: string | null
}

const IN_SCOPE = ['--user', '--scope', '--quiet', '--']

export async function survival(env = process.env): Promise<Survival> {
  const isOn = async (property: string, ...user: string[]) =>
    (await outputOf('loginctl', ['show-user', ...user, '-p', property], env))?.trim() === `${property}=yes`
  if (!env.XDG_SESSION_ID || !(await isOn('KillUserProcesses'))) return { before: [], remedy: null }
  if ((await outputOf('systemd-run', [...IN_SCOPE, '/bin/sh', '-c', ':'], env)) === null)
    return { before: [], remedy: '`systemd-run --user --scope` fails there, so keep the launcher running' }
  const lingers = await isOn('Linger', String(process.getuid?.()))
  return { before: ['systemd-run', ...IN_SCOPE], remedy: lingers ? null : 'run `loginctl enable-linger` there once' }
}

/**
 * With KillUserProcesses, systemd ends all processes of a login session at logout. A peer survives in a scope of the user's own service manager,
 * provided that the user lingers. Elsewhere it stays in its session, since that manager may end at logout too. Changes no setting.
 */
import { outputOf } from './output.ts'

export interface Survival {
  /** Words before a peer's command. systemd-run replaces itself by that command, so the process id stays. */
  readonly before: readonly string[]
  /** What the user must do, where the peers would still be ended. */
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

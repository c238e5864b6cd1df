/**
 * A daemon's dashboard, and the token that its commands need. The token is stored in the data folder, readable only by this user, and is
 * removed when the daemon stops.
 */
import { newToken } from '../observe/dashboard/guard.ts'
import type { Past } from '../observe/dashboard/history.ts'
import { observedPeer } from './observed.ts'
import type { Running } from './running.ts'

/** The dashboard's URL, and the token for its commands. */
export interface Dashboard {
  readonly url: string
  readonly token: string
}

/** The name of the token's file in the data folder. */
const TOKEN_FILE = 'http-token'

/** Serves the dashboard. Returns null if the settings turn it off. */
export async function openDashboard(running: Running, past: Past | undefined): Promise<Dashboard | null> {
  const { settings, ports, closers } = running
  if (settings.http === null) return null
  const token = newToken()
  await ports.storage.write(TOKEN_FILE, new TextEncoder().encode(`${token}\n`), { secret: true })
  closers.push(() => ports.storage.remove(TOKEN_FILE))
  const { serveDashboard } = await import('../observe/dashboard/server.ts')
  const dashboard = await serveDashboard({ ...observedPeer(running), past }, settings.http, token)
  closers.push(() => dashboard.close())
  return { url: dashboard.url, token }
}

/**
 * A daemon's dashboard, and its token. The token is stored in the data folder, readable only by this user, and is
 * removed when the daemon stops.
 */
import { newToken } from '../observe/dashboard/guard.ts'
import type { Past } from '../observe/dashboard/history.ts'
import type { Ending } from '../observe/dashboard/source.ts'
import { endText } from '../observe/summary-text.ts'
import { observedPeer } from './observed.ts'
import type { Life } from './process/life.ts'
import type { Running } from './running.ts'

/** The dashboard's URL, which carries the token unless the user chose the address. */
export interface Dashboard {
  readonly url: string
  readonly token: string
}

/** The name of the token's file in the data folder. */
const TOKEN_FILE = 'http-token'

/** Serves the dashboard. Returns null if the settings turn it off. */
export async function openDashboard(running: Running, past: Past | undefined, life: Life): Promise<Dashboard | null> {
  const { settings, ports, closers } = running
  if (settings.http === null) return null
  const token = newToken()
  await ports.storage.write(TOKEN_FILE, new TextEncoder().encode(`${token}\n`), { secret: true })
  closers.push(() => ports.storage.remove(TOKEN_FILE))
  const { serveDashboard } = await import('../observe/dashboard/server.ts')
  let ending: Ending | null = null
  const dashboard = await serveDashboard(
    { ...observedPeer(running), past, ending: () => ending },
    settings.http,
    token,
    !settings.httpGiven,
  )
  closers.push(() => {
    const hasFailed = (life.failure ?? life.startFailure) !== null
    ending = { hasFailed, message: hasFailed ? 'This peer has failed.' : endText(life.reason ?? 'stopped') }
    return dashboard.close()
  })
  return { url: dashboard.url, token }
}

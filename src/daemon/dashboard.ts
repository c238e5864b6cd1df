/**
 * A daemon's dashboard, and the token that its commands need. The token is stored in the data folder, readable only by this user, and is
 * removed when the daemon stops.
 */
import type { Observed } from '../observe/dashboard/source.ts'
import type { Storage } from '../ports/storage.ts'
import type { Closers } from './process/closers.ts'

/** The dashboard's URL, and the token for its commands. */
export interface Dashboard {
  readonly url: string
  readonly token: string
}

/** The name of the token's file in the data folder. */
const TOKEN_FILE = 'http-token'

export async function openDashboard(
  observed: Observed,
  http: { readonly host: string; readonly port: number },
  token: string,
  storage: Storage,
  closers: Closers,
): Promise<Dashboard> {
  await storage.write(TOKEN_FILE, new TextEncoder().encode(`${token}\n`), { secret: true })
  closers.push(() => storage.remove(TOKEN_FILE))
  const { serveDashboard } = await import('../observe/dashboard/server.ts')
  const dashboard = await serveDashboard(observed, http, token)
  closers.push(() => dashboard.close())
  return { url: dashboard.url, token }
}

/** Where any free port will do, the one of before is as good and better known. */
import { createServer } from 'node:net'

/** `listen`, with `port` in the place of port 0 where it is free on every host that is named. */
export async function withPort(listen: readonly string[], port: number | null): Promise<readonly string[]> {
  const hosts = listen.flatMap((address) => /^\/ip[46]\/([^/]+)\/tcp\/0$/.exec(address)?.[1] ?? [])
  if (port === null || hosts.length === 0) return listen
  for (const host of hosts) if (!(await isFree(host, port))) return listen
  return listen.map((address) => address.replace(/\/tcp\/0$/, `/tcp/${port}`))
}

export function isFree(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen({ host, port, exclusive: true, ipv6Only: host.includes(':') }, () => server.close(() => resolve(true)))
  })
}

/** Finds out which TCP ports are free on this machine, and which ports a daemon holds. */
import { createServer } from 'node:net'

/** The port of an HTTP URL that does not state its port. */
const DEFAULT_HTTP_PORT = 80

/**
 * Replaces port 0 in `listen` with `port`, if that port is free on every listed host. The caller passes the port of the last start, because
 * other peers still know that port.
 */
export async function withPort(listen: readonly string[], port: number | null): Promise<readonly string[]> {
  const hosts = listen.flatMap((address) => /^\/ip[46]\/([^/]+)\/tcp\/0$/.exec(address)?.[1] ?? [])
  if (port === null || hosts.length === 0) return listen
  for (const host of hosts) if (!(await isFree(host, port))) return listen
  return listen.map((address) => address.replace(/\/tcp\/0$/, `/tcp/${port}`))
}

export async function isFree(host: string, port: number): Promise<boolean> {
  return (await listenError(host, port)) === null
}

/** The error that listening on this address gives, or null if listening works. */
export function listenError(host: string, port: number): Promise<NodeJS.ErrnoException | null> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', resolve)
    server.listen({ host, port, exclusive: true, ipv6Only: host.includes(':') }, () => server.close(() => resolve(null)))
  })
}

/** The host and port of a direct TCP multiaddr with an IP address, or null for any other multiaddr. */
export function tcpOf(address: string): { readonly host: string; readonly port: number } | null {
  const [, host, port] = /^\/ip[46]\/([^/]+)\/tcp\/(\d+)/.exec(address) ?? []
  return host === undefined || address.includes('/p2p-circuit') ? null : { host, port: Number(port) }
}

/** The TCP ports on which a daemon listens. `addresses` supplies the ports that the system chose where `listen` has port 0. */
export function heldPorts(listen: readonly string[], addresses: readonly string[], dashboardUrl: string | undefined): number[] {
  const ofDashboard = dashboardUrl === undefined ? [] : [Number(new URL(dashboardUrl).port || DEFAULT_HTTP_PORT)]
  return [...[...listen, ...addresses].flatMap((address) => tcpOf(address)?.port ?? []), ...ofDashboard]
}

/** A port of this machine that a test can name before anything listens on it. */
import { createServer } from 'node:net'

/** Below the ports of outgoing connections, so that it stays free. */
export async function freePort(): Promise<number> {
  for (let port = 20_000 + (process.pid % 9_000); ; port++) {
    const server = createServer()
    const isFree = await new Promise((resolve) => {
      server.once('error', () => resolve(false)).listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
    })
    if (isFree) return port
  }
}

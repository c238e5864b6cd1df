/** Serves this folder on loopback, as any static web server would. Run it by itself to watch the policy that train.ts has saved. */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { extname, join } from 'node:path'

const TYPES: Record<string, string> = { '.html': 'text/html', '.js': 'text/javascript' }

export const server = createServer(async (request, response) => {
  try {
    // Parsing the URL removes every "..".
    const { pathname } = new URL(request.url!, address)
    const file = join(import.meta.dirname, pathname === '/' ? 'index.html' : pathname)
    const content = await readFile(file)
    response.writeHead(200, { 'content-type': TYPES[extname(file)] ?? 'application/octet-stream' }).end(content)
  } catch {
    response.writeHead(404).end()
  }
})
await once(server.listen(0, '127.0.0.1'), 'listening')

export const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
export const invitation = `Watch the policy play at ${address}/?policy (Ctrl-C ends the server).`
if (import.meta.main) console.log(invitation)

/** Times `act` in Chromium, with the package's files served as a web site serves them. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { launchBrowser } from '../../../test/support/browser.ts'

/** The seconds of a call in the best of three turns. `lib` is the package's folder of that name. */
export async function secondsInChromium(lib: string, policyFile: string, observation: unknown): Promise<number> {
  const server = createServer(({ url = '' }, response) => {
    if (url.endsWith('.js')) response.setHeader('content-type', 'text/javascript').end(readFileSync(join(lib, url)))
    else response.end(url === '/policy' ? readFileSync(policyFile) : '')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { context, close } = await launchBrowser()
  try {
    const page = await context.newPage()
    await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`)
    return await page.evaluate(async (given) => {
      const script = '/policy.js'
      const policy = await (await import(script)).loadPolicy('/policy')
      const turn = (): number => {
        const beganMs = performance.now()
        let count = 0
        for (; performance.now() - beganMs < 300; count++) policy.act(given, { deterministic: true })
        return (performance.now() - beganMs) / 1_000 / count
      }
      return Math.min(turn(), turn(), turn())
    }, observation)
  } finally {
    await close()
    server.close()
  }
}

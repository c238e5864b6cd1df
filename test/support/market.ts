/** A module whose reward follows a variable and which lists a folder, and the runs with which tests compare it between peers. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { TestDaemon } from './daemon.ts'
import { writeShop } from './days.ts'
import { scratchFolder } from './scratch.ts'

export const DEADLINE_MS = 120_000
export const LOCAL = ['--listen', '127.0.0.1:0', '--no-http', '--cores', '1']

export const warnings = (daemon: TestDaemon, code: string) =>
  daemon.all('warning').flatMap((event) => (event.code === code ? event.message : []))

export async function ended(context: TestContext, args: readonly string[], options: Parameters<typeof TestDaemon.spawn>[2]) {
  const daemon = TestDaemon.spawn(context, [...args, ...LOCAL], options)
  assert.equal((await daemon.ended).code, 0, daemon.log.join('\n'))
  return daemon
}

export const MARKET = `import { readdirSync, readFileSync } from 'node:fs'
export default class Market {
  observationSpace = { kind: 'discrete', n: 2 }
  actionSpace = { kind: 'discrete', n: 2 }
  reset() { return { observation: Number(readFileSync(new URL('days/' + readdirSync(new URL('days', import.meta.url))[0], import.meta.url))) } }
  step() { return { observation: 0, reward: 1 - Number(process.env.MARKET_FEE ?? 0), terminated: true, truncated: false } }
}`

export function market(): string {
  const cwd = scratchFolder()
  writeShop(cwd)
  writeFileSync(join(cwd, 'market.mjs'), MARKET)
  return cwd
}

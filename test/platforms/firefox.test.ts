/** A tab in Firefox is a peer. The daemon's status shows what the tab does, so no driver is needed. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { TestDaemon } from '../support/daemon.ts'
import { FIREFOX, withoutFirefox } from '../support/platforms.ts'
import { scratchFolder } from '../support/scratch.ts'
import { LAUNCHER } from './wine.ts'

const WAIT_MS = 120_000
const MIXES = 5
/** Firefox asks no host by itself. */
const PREFERENCES = {
  'network.dns.disabled': true,
  'network.trr.mode': 5,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
}

test('a tab in Firefox joins, learns and mixes', { skip: withoutFirefox() }, async (context) => {
  const daemon = TestDaemon.spawn(context, ['start', '--browsers', '--listen', '/ip4/127.0.0.1/tcp/0'], {
    launcher: LAUNCHER,
    stepsPerSecond: 500,
  })
  const { browsers } = await daemon.event('listening', WAIT_MS)
  const profile = scratchFolder()
  const lines = Object.entries(PREFERENCES).map(([name, value]) => `user_pref("${name}", ${value});\n`)
  writeFileSync(join(profile, 'user.js'), lines.join(''))
  const firefox = spawn(FIREFOX, ['--headless', '--no-remote', '--profile', profile, browsers!], {
    stdio: 'ignore',
    env: { ...process.env, HOME: profile },
    detached: true,
  })
  const ended = once(firefox, 'exit')
  context.after(async () => {
    process.kill(-firefox.pid!, 'SIGKILL')
    await ended
  })
  await daemon.status(
    WAIT_MS,
    ({ peers: [tab] }) => tab !== undefined && tab.mixes >= MIXES && tab.refused === 0 && (tab.returnMean ?? 0) > 100,
  )
})

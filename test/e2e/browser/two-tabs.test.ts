/** Two browser tabs that met through a daemon have a line of their own, over which they go on when the daemon is gone. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { launchBrowser, skipWithoutBrowser } from '../../support/browser.ts'
import { TestDaemon } from '../../support/daemon.ts'
import { mixesOf, statusWhere } from '../../support/tab.ts'

const START_MS = 60_000

test('two tabs that open at once are two peers, and go on averaging without a daemon', { skip: skipWithoutBrowser }, async (t) => {
  const daemon = TestDaemon.spawn(t, ['start', '--browsers'], { stepsPerSecond: 500 })
  const [{ browsers }, browser] = await Promise.all([daemon.event('listening', START_MS), launchBrowser()])
  t.after(() => browser.close())
  // As on a busy machine, where a tab learns too late of the other's messages and of its writes to localStorage.
  await browser.context.addInitScript(() => {
    BroadcastChannel.prototype.postMessage = () => {}
    Object.defineProperty(window, 'localStorage', { value: sessionStorage })
  })
  const pages = [await browser.context.newPage(), await browser.context.newPage()]
  const open = async (page: (typeof pages)[0]) => {
    await page.goto(browsers!)
    await statusWhere(page, () => true)
    // Paused peers average. Two that learn as fast as they can leave a hidden page no time on a small machine.
    await page.getByRole('button', { name: 'Pause' }).click()
  }
  await Promise.all(pages.map(open))
  const places = await Promise.all(pages.map((page) => page.evaluate(() => sessionStorage.getItem('grapevine-place'))))
  assert.deepEqual(places.sort(), ['1', '2'])
  const [first, second] = pages as [(typeof pages)[0], (typeof pages)[0]]
  const { peer: other } = await statusWhere(second, ({ peers }) => peers.length === 2)
  const isConnected = ({ id, connected }: { readonly id: string; readonly connected: boolean }) => id === other && connected
  await statusWhere(first, ({ peers }) => peers.some(isConnected))

  await daemon.kill()
  const alone = await statusWhere(first, ({ peers }) => peers.some(({ state }) => state === 'silent' || state === 'left'))
  const later = await statusWhere(first, ({ peers }) => mixesOf(peers) >= mixesOf(alone.peers) + 3)
  assert.ok(later.peers.some(({ id, state }) => id === other && state === 'alive'))
})

test('a tab fetches the physics of LunarLander when its run needs it, and resumes after a reload', {
  skip: skipWithoutBrowser,
}, async (t) => {
  const daemon = TestDaemon.spawn(t, ['start', '--browsers', '--env', 'LunarLander-v3'], { stepsPerSecond: 500 })
  const [{ browsers }, browser] = await Promise.all([daemon.event('listening', START_MS), launchBrowser()])
  t.after(() => browser.close())
  const page = await browser.context.newPage()
  await page.goto(browsers!)
  const { environment, peer } = await statusWhere(page, ({ steps }) => steps > 0)
  assert.equal(environment, 'LunarLander-v3')
  await page.waitForSelector('#events li.checkpoint')
  await page.reload()
  await page.waitForSelector('#state.learning')
  assert.equal((await statusWhere(page, () => true)).peer, peer)
})

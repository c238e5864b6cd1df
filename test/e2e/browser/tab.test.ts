/** A browser tab as a peer: it comes by a link over plain http, learns and averages with daemons, and outlives a reload, a long sleep and the daemon that it came through. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Page } from 'playwright-core'
import { GONE_CHECKS, LOOK_MS, MOST_PATIENT_CHECKS } from '../../../src/network/links/limits.ts'
import type { PeerEvent } from '../../../src/observe/events.ts'
import { askDaemon } from '../../../src/platform/node/control.ts'
import { type Browser, launchBrowser, skipWithoutBrowser } from '../../support/browser.ts'
import { TestDaemon } from '../../support/daemon.ts'
import { mixesOf, statusWhere } from '../../support/tab.ts'

const MIXES = 50
/** From here on CartPole counts as solved. */
const SOLVED_RETURN = 475
/** What 20 episodes of a policy that solves it get at least. */
const LEAST_EVALUATED = 400
/** Of daemons, which leave the processor to tabs. */
const PACE = { stepsPerSecond: 500 }
const START_MS = 60_000
const WAIT_MS = 120_000
/** Until the daemons have given up its connections, as they do with a phone that is looked at again after a message. */
const FROZEN_MS = (MOST_PATIENT_CHECKS + GONE_CHECKS + 1) * LOOK_MS

/** An address of this machine that browsers take for another one's, where it has any: pages from there are no secure context. */
const HOST =
  Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .find(({ family, internal }) => family === 'IPv4' && !internal)?.address ?? '127.0.0.1'

describe('a browser tab', { skip: skipWithoutBrowser, concurrency: true }, () => {
  test('joins, averages, learns, comes back after a reload and a long sleep, and goes on without the daemon it came through', async (t) => {
    const listen = ['--browsers', '--listen', `/ip4/${HOST}/tcp/0`]
    const founder = TestDaemon.spawn(t, ['start', ...listen], PACE)
    const listening = await founder.event('listening', START_MS)
    const other = TestDaemon.spawn(t, ['join', listening.addresses[0]!, ...listen], PACE)
    const [browser] = await Promise.all([launchBrowser(), other.event('mix', START_MS)])
    t.after(() => browser.close())
    const page = await browser.context.newPage()
    const asked = new Set<string>()
    page.on('request', (request) => asked.add(new URL(request.url()).host))
    await page.goto(listening.browsers!)

    const joined = await statusWhere(page, ({ peers, returnMean }) => mixesOf(peers) >= MIXES && (returnMean ?? 0) >= SOLVED_RETURN)
    assert.equal(joined.peers.filter(({ state }) => state === 'alive').length, 2)
    const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'Save policy' }).click()])
    const evaluated = evaluate(await download.path())
    assert.ok(evaluated >= LEAST_EVALUATED, `the saved policy scores ${evaluated}`)

    await page.getByLabel('CPU time').selectOption('a quarter')
    await keep(page)
    await page.reload()
    const again = await statusWhere(page, ({ peers }) => mixesOf(peers) >= 2)
    assert.equal(again.peer, joined.peer, 'the tab is the peer that it was')
    assert.ok(again.steps >= joined.steps, `it goes on after ${joined.steps} steps, and not from ${again.steps}`)

    const browserSide = await browser.context.newCDPSession(page)
    await browserSide.send('Page.setWebLifecycleState', { state: 'frozen' })
    await sleep(FROZEN_MS)
    await browserSide.send('Page.setWebLifecycleState', { state: 'active' })
    const thawed = await statusWhere(page, () => true)
    await statusWhere(page, ({ peers }) => mixesOf(peers) >= mixesOf(thawed.peers) + 2)

    await founder.kill()
    const gone = await statusWhere(page, ({ peers }) => peers.some(({ state }) => state === 'silent' || state === 'left'))
    await statusWhere(page, ({ peers }) => mixesOf(peers) >= mixesOf(gone.peers) + 2)
    assert.deepEqual([...asked], [new URL(listening.browsers!).host], 'nothing of another host is asked for')
  })

  describe('and a daemon on the same machine', () => {
    const ends: (() => unknown)[] = []
    let daemon: TestDaemon
    let browsers: string
    let run: string
    let browser: Browser
    before(async () => {
      daemon = TestDaemon.spawn({ after: (end) => void ends.push(end as () => unknown) }, ['start', '--browsers'], PACE)
      const listening = await daemon.event('listening', START_MS)
      browsers = listening.browsers!
      run = listening.run
      browser = await launchBrowser()
      ends.push(() => browser.close())
    })
    after(async () => {
      for (const end of ends) await end()
    })

    test('a second tab is a second peer, one that was closed goes on when it is opened again, with the processor time that it may take, and leaving or a ban ends its training', async () => {
      const open = async () => {
        const page = await browser.context.newPage()
        page.setDefaultTimeout(WAIT_MS)
        await page.goto(browsers)
        return { page, status: await statusWhere(page, ({ steps }) => steps > 0) }
      }
      const first = await open()
      const second = await open()
      assert.notEqual(second.status.peer, first.status.peer)
      const time = (page: Page) => page.getByLabel('CPU time')
      await time(first.page).selectOption('a quarter')
      const { steps } = await statusWhere(first.page, (status) => status.steps >= first.status.steps + 500)
      await keep(first.page)
      // On a busy machine Chromium may close a page before its handlers have run, and other tabs see a write to localStorage late.
      await first.page.evaluate(() => dispatchEvent(new Event('pagehide')))
      await second.page.waitForFunction(() => localStorage.getItem('grapevine-left-1'), null, { polling: 100, timeout: WAIT_MS })
      await first.page.close()
      const again = await open()
      assert.equal(again.status.peer, first.status.peer)
      assert.ok(again.status.steps >= steps, `it goes on after ${steps} steps, and not from ${again.status.steps}`)
      assert.equal(await time(again.page).inputValue(), '0.25')

      await second.page.getByRole('button', { name: 'Stop' }).click({ timeout: WAIT_MS })
      await second.page.locator('#ask-dialog button[value=ok]').click()
      await second.page.locator('#notice').filter({ hasText: 'You have left the swarm; reload the page to come back.' }).waitFor()
      await daemon.event('peer', START_MS, ({ id, state }) => id === second.status.peer && state === 'left')
      const stopped = await statusWhere(second.page, ({ paused }) => paused)
      await statusWhere(again.page, (status) => status.steps > again.status.steps + 2_000)
      assert.equal((await statusWhere(second.page, () => true)).steps, stopped.steps, 'a tab that has left trains no more')
      assert.equal(await second.page.textContent('#state'), 'finished')

      await again.page.locator('.skip').dispatchEvent('click')
      await again.page.waitForFunction((link) => location.href === link, browsers)
      await askDaemon(daemon.dataDir, 'ban', { peer: again.status.peer, why: '', seconds: null })
      const isTold = () => again.page.locator('#notice').filter({ hasText: 'has banned it' }).waitFor()
      await isTold()
      await statusWhere(again.page, ({ paused }) => paused)
      await again.page.reload()
      await isTold()
      await Promise.all([again.page.close(), second.page.close()])
    })

    test('a link without its end is told on the page, and the whole one then joins, also with a stray last character', async () => {
      const own = await launchBrowser()
      ends.push(() => own.close())
      const page = await own.context.newPage()
      await page.goto(browsers.split('#')[0]!)
      await page.locator('#notice').filter({ hasText: 'This link has lost its end' }).waitFor()
      await page.goto(`${browsers}%`)
      await page.waitForSelector('#state.learning', { timeout: WAIT_MS })
      await page.close()
    })

    test('the port for browsers answers nobody who does not know the run', async () => {
      const { host } = new URL(browsers)
      const opens = (path: string) =>
        new Promise<boolean>((resolve) => {
          const socket = new WebSocket(`ws://${host}${path}`)
          socket.onopen = () => {
            socket.close()
            resolve(true)
          }
          socket.onerror = () => resolve(false)
        })
      assert.equal(await opens(`/swarm/${'0'.repeat(32)}`), false)
      assert.equal(await opens(`/swarm/${run.slice(0, 32)}`), true)
      for (const path of ['/api/status', '/api/run', '/metrics', '/', '/../package.json']) {
        assert.equal((await fetch(`http://${host}${path}`)).status, 404, path)
      }
      const page = await fetch(browsers)
      assert.equal(page.headers.get('access-control-allow-origin'), null)
      assert.ok(!(await page.text()).includes(run))
    })
  })
})

/** As when the tab is hidden: it keeps what it learned, and this waits until it has. */
async function keep(page: Page): Promise<void> {
  const kept = () =>
    page.evaluate(async () => {
      const path = '/connection.js'
      const events = (await (await import(path)).read('/api/events')) as { readonly event: PeerEvent }[]
      return events.filter(({ event }) => event.event === 'checkpoint').length
    })
  const before = await kept()
  await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')))
  for (const until = performance.now() + WAIT_MS; (await kept()) <= before; await page.waitForTimeout(100)) {
    assert.ok(performance.now() < until, 'the tab keeps nothing')
  }
}

function evaluate(path: string): number {
  const launcher = join(import.meta.dirname, '../../../src/cli/grapevine.cjs')
  const out = execFileSync(process.execPath, [launcher, 'eval', path, '--episodes', '20', '--json'], { encoding: 'utf8' })
  return (JSON.parse(out) as { readonly mean: number }).mean
}

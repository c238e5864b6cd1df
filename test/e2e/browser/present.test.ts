/** The dashboard shows the present: how a peer ended, which warnings still stand, and whose run it is. Only its own user can read it. */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, type TestContext, test } from 'node:test'
import type { Page } from 'playwright-core'
import { serveDashboard } from '../../../src/observe/dashboard/server.ts'
import { type Browser, launchBrowser, skipWithoutBrowser } from '../../support/browser.ts'
import { Comparisons } from '../../support/comparisons.ts'
import { TestDaemon } from '../../support/daemon.ts'
import { fakeObserved } from '../../support/observed.ts'

const WAIT_MS = 90_000
const ANY_PORT = { host: '127.0.0.1', port: 0 }

describe('the dashboard', { skip: skipWithoutBrowser }, () => {
  let browser: Browser
  before(async () => {
    browser = await launchBrowser()
    browser.context.setDefaultTimeout(WAIT_MS)
  })
  after(() => browser.close())

  async function opened(context: TestContext, url: string): Promise<Page> {
    const page = await browser.context.newPage()
    context.after(() => page.close())
    await page.goto(url)
    await page.waitForSelector('#state.learning')
    return page
  }
  const says = (page: Page, selector: string, hasText: string | RegExp) => page.locator(selector).filter({ hasText }).first().waitFor()

  test('of a daemon needs its token, answers its buttons, says how it ended, and has the whole curve after a resume', async (context) => {
    const daemon = TestDaemon.spawn(context, ['start', '--algo', 'a2c'], { stepsPerSecond: 1_000 })
    const url = (await daemon.event('listening', WAIT_MS)).http!
    const token = readFileSync(join(daemon.dataDir, 'http-token'), 'utf8').trim()
    for (const path of ['/', '/api/status', '/api/curves', '/api/invitation', '/api/invitation.svg', '/api/stream', '/metrics', '/guess/'])
      assert.equal((await fetch(new URL(path, url))).status, 401, path)
    assert.equal((await fetch(new URL('/metrics', url), { headers: { authorization: `Bearer ${token}` } })).status, 200)

    await daemon.event('checkpoint', WAIT_MS)
    const command = new Comparisons(context).start(`dashboard ${daemon.dataDir} --json`)
    await command.until('its address', (said) => said.endsWith('\n'))
    command.child.kill('SIGINT')
    const found = JSON.parse((await command.ended).said)
    assert.equal(found.peerUrl, url)
    assert.ok(!found.url.includes(token), 'a page without buttons does not give away the token of the buttons')

    const page = await opened(context, url.slice(0, -1))
    const checkpoints = join(daemon.dataDir, 'checkpoints')
    const save = () => page.getByRole('button', { name: 'Checkpoint' }).click()
    renameSync(checkpoints, `${checkpoints}-aside`)
    writeFileSync(checkpoints, '')
    await save()
    await says(page, '#notice', /The checkpoint was not saved.*No checkpoint could be written/)
    rmSync(checkpoints)
    mkdirSync(checkpoints)
    await save()
    await says(page, '#notice', /^The checkpoint is saved\.$/)

    await daemon.event('stats', WAIT_MS, ({ steps }) => steps > 3_000)
    await page.getByRole('button', { name: 'Stop' }).click()
    await page.click('#ask-dialog button[value=ok]')
    await daemon.ended
    await says(page, '#state', /^finished$/)
    await says(page, '#notice', 'This peer has finished, because it was asked to stop.')
    assert.equal(await page.locator('[data-command]:visible').count(), 0)

    const [first] = daemon.all('stats')
    const resumed = TestDaemon.spawn(context, ['start', '--continue', '--until', 'steps=100k'], { dataDir: daemon.dataDir })
    const again = await opened(context, (await resumed.event('listening', WAIT_MS)).http!)
    await again.locator('#returns .u-over').hover({ position: { x: 0, y: 20 } })
    assert.ok(Number(await again.textContent('#returns .names b')) < 40, 'the curve begins with the untrained policy')
    const [oldest] = (await (await fetch(`${again.url()}api/curves`)).json()) as { steps: number }[]
    assert.equal(oldest!.steps, first!.steps)
  })

  test('of a run that reaches its budget says so', async (context) => {
    const daemon = TestDaemon.spawn(context, ['start', '--algo', 'a2c', '--eval-every', '0', '--until', 'minutes=0.2'], {
      stepsPerSecond: 500,
    })
    const page = await opened(context, (await daemon.event('listening', WAIT_MS)).http!)
    await daemon.ended
    await says(page, '#state', /^finished$/)
    await says(page, '#notice', 'This peer has finished, because its time was up.')
    assert.equal(await page.isVisible('#tile-rate'), false)
  })

  test('takes an alert down when a peer returns, shows no peer as running after its end, and starts afresh for another run', async (context) => {
    const swarm = fakeObserved(1)
    let isAway = true
    let ending: { hasFailed: boolean; message: string } | null = null
    const status = () => {
      const now = swarm.status()
      return { ...now, peers: now.peers.map((peer) => (isAway ? { ...peer, state: 'silent' as const } : peer)) }
    }
    const dashboard = await serveDashboard({ ...swarm, status, ending: () => ending }, ANY_PORT, 'a')
    context.after(() => dashboard.close())
    swarm.emit({ event: 'warning', code: 'alone', message: 'This one learns alone.' })
    const page = await opened(context, dashboard.url)
    await says(page, '#notice', 'learns alone')
    assert.equal(await page.textContent('#tile-apart'), 'not known at present')
    isAway = false
    await page.waitForSelector('#notice', { state: 'hidden' })

    await page.fill('#events-text', 'warning this')
    await says(page, '#events li', 'learns alone')

    ending = { hasFailed: true, message: 'This peer has failed.' }
    await dashboard.close()
    await says(page, '#state', /^failed$/)
    assert.equal(await page.locator('#peers .dot.running').count(), 0)

    const other = fakeObserved(0)
    const invitation = () => ({ line: 'grapevine join other', word: 'other', beyondThisMachine: true })
    const next = await serveDashboard({ ...other, invitation }, { ...ANY_PORT, port: Number(new URL(dashboard.url).port) }, 'b')
    context.after(() => next.close())
    await says(page, '#invite-line', 'grapevine join other')
    assert.equal(await page.locator('#events li.warning').count(), 0)
  })

  test('loads in eight tabs, and says how long a frozen daemon has been silent', async (context) => {
    const swarm = fakeObserved(0)
    let isFrozen = false
    const status = () => (isFrozen ? assert.fail('frozen') : swarm.status())
    const dashboard = await serveDashboard({ ...swarm, status }, ANY_PORT, 'a')
    context.after(() => dashboard.close())
    for (let tab = 0; tab < 7; tab++) await opened(context, dashboard.url)
    const page = await opened(context, dashboard.url)
    isFrozen = true
    await says(page, '#state', /^no news for 1\d s$/)
  })
})

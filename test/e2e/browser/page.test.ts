/** The page in real Chromium, over a swarm that is not there. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, describe, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Page } from 'playwright-core'
import { type Dashboard, serveDashboard } from '../../../src/observe/dashboard/server.ts'
import { type Browser, launchBrowser, seriousFaults, skipWithoutBrowser } from '../../support/browser.ts'
import { type FakeObserved, fakeObserved } from '../../support/observed.ts'

const TOKEN = 'the-token-of-this-start'
const PEERS = 50
/** How often the swarm is drawn while its frames are counted. */
const DRAWINGS = 60
/** Milliseconds between two ticks of the swarm, each with a mix of every peer. */
const TICK_MS = 250

describe('the page', { skip: skipWithoutBrowser }, () => {
  let observed: FakeObserved
  let dashboard: Dashboard
  let browser: Browser
  let page: Page
  let ticking: NodeJS.Timeout
  /** What the browser complained of. */
  const complaints: string[] = []

  before(async () => {
    observed = fakeObserved(PEERS)
    dashboard = await serveDashboard(observed, { host: '127.0.0.1', port: 0 }, TOKEN)
    observed.tick()
    ticking = setInterval(() => observed.tick(), TICK_MS)
    browser = await launchBrowser()
    page = await browser.context.newPage()
    // 401: the answer to a wrong token that one of the tests gives.
    page.on('console', (message) => message.type() === 'error' && !message.text().includes('401') && complaints.push(message.text()))
    page.on('pageerror', (error) => complaints.push(error.message))
    await page.goto(dashboard.url)
    await page.waitForSelector('.uplot')
  })

  after(async () => {
    clearInterval(ticking)
    await browser?.close()
    await dashboard?.close()
  })

  /** What a canvas shows, as text that differs when it does. */
  const pixels = (selector: string) => page.$eval(selector, (canvas) => (canvas as HTMLCanvasElement).toDataURL())

  async function changes(what: () => Promise<string | null>): Promise<void> {
    const first = await what()
    for (let attempt = 0; attempt < 200; attempt++) {
      if ((await what()) !== first) return
      await sleep(50)
    }
    assert.fail(`it stayed as it was: ${first?.slice(0, 80)}`)
  }

  test('plots and figures move', async () => {
    await page.waitForSelector('#speed .curve:nth-child(4)')
    assert.equal(await page.locator('.uplot').count(), 7)
    await changes(() => pixels('#returns canvas'))
    await changes(() => pixels('#training .curve:nth-child(1) canvas'))
    await changes(() => pixels('#speed .curve:nth-child(4) canvas'))
    await changes(() => page.textContent('#tile-steps'))
  })

  test('a curve shows its value under the cursor, and the latest without one', async () => {
    const value = page.locator('#returns .names b').first()
    // The return of the fake swarm is 500 - 400 / (1 + ticks), so an early point has a lower one.
    const latest = Number(await value.textContent())
    const plot = page.locator('#returns .u-over')
    await plot.scrollIntoViewIfNeeded()
    await plot.hover({ position: { x: 1, y: 20 } })
    const early = Number(await value.textContent())
    assert.ok(early < latest, `${early} and ${latest}`)
    assert.equal(early, Math.round(10 * (500 - 400 / 2)) / 10)
    // All plots show the same moment.
    assert.equal(await page.locator('#speed .latest').first().textContent(), '40.0k')
    await page.mouse.move(0, 0)
  })

  test('curves zoom in where they are dragged over, and out again', async () => {
    const whole = page.locator('#curves-whole')
    assert.equal(await whole.isDisabled(), true)
    const box = (await page.locator('#returns .u-over').boundingBox())!
    await page.mouse.move(box.x + 20, box.y + 20)
    await page.mouse.down()
    await page.mouse.move(box.x + 90, box.y + 20, { steps: 4 })
    await page.mouse.up()
    await page.waitForSelector('#curves-whole:enabled')
    // What was dragged over does not change any more.
    for (let tick = 0; tick < 3; tick++) await changes(() => page.textContent('#tile-steps'))
    const before = await pixels('#speed .curve:nth-child(1) canvas')
    await sleep(3 * TICK_MS)
    assert.equal(await pixels('#speed .curve:nth-child(1) canvas'), before)
    await whole.click()
    await page.waitForSelector('#curves-whole:disabled')
    await changes(() => pixels('#speed .curve:nth-child(1) canvas'))
  })

  test('curves over steps, and smoothed', async () => {
    const value = page.locator('#returns .names b').first()
    await page.selectOption('#curves-axis', 'steps')
    assert.match((await page.getAttribute('#returns .plot', 'aria-label')) ?? '', /over steps/)
    const rough = Number(await value.textContent())
    await page.fill('#curves-smoothing', '0.98')
    await changes(() => value.textContent())
    // The return rises, so its mean over the past lies below it.
    assert.ok(Number(await value.textContent()) < rough)
    await page.fill('#curves-smoothing', '0')
    await page.selectOption('#curves-axis', 'time')
  })

  test('a consensus distance comes with what it means', async () => {
    await page.waitForSelector('#tile-apart >> text=they agree (target 3%)')
  })

  test('the returns of all peers are one chart', async () => {
    assert.equal(await page.locator('#returns .names span').count(), PEERS + 1)
  })

  test('the policy plays, and only while somebody can see it', async () => {
    await page.locator('#policy').scrollIntoViewIfNeeded()
    await changes(() => pixels('#policy'))
    await changes(() => page.textContent('#policy-line'))
    assert.match((await page.textContent('#policy-line')) ?? '', /value estimate \d/)
    assert.equal(await page.locator('.action').count(), 2)
    assert.deepEqual(await page.locator('.action span:first-child').allTextContents(), ['left', 'right'])
    assert.match((await page.textContent('#policy-parts')) ?? '', /shuffled: pole angle \(490\)/)
    // What the environment drew itself, a little above the middle.
    const pixel = () =>
      page.$eval('#policy', (canvas) => {
        const { width, height } = canvas as HTMLCanvasElement
        const [unit, pen] = [Math.min(width / 4.8, height / 2.5), (canvas as HTMLCanvasElement).getContext('2d')!]
        return pen.getImageData(width / 2, height / 2 - 0.35 * unit, 1, 1).data.join()
      })
    assert.equal(await pixel(), '255,0,0,255')
    await changes(() => page.textContent('.action:nth-child(1) span:last-child'))
    assert.equal(observed.watchers(), 1)
    await page.evaluate(() => scrollTo(0, document.body.scrollHeight))
    while (observed.watchers() > 0) await sleep(20)
    await page.locator('#policy').scrollIntoViewIfNeeded()
    while (observed.watchers() === 0) await sleep(20)
  })

  test('the swarm is drawn, and every peer is a row', async () => {
    await changes(() => pixels('#swarm'))
    assert.equal(await page.locator('#peers tr').count(), 1 + PEERS)
    assert.match((await page.textContent('#peers')) ?? '', /digest 2/)
  })

  test('the log can be filtered', async () => {
    await page.selectOption('#events-kind', 'mix')
    await page.waitForSelector('#events li.mix')
    await page.fill('#events-text', 'no such words')
    await page.waitForSelector('text=Nothing of this kind yet.')
    await page.fill('#events-text', '')
    observed.emit({ event: 'warning', code: 'x', message: '<img src=x onerror=alert(1)>' })
    await page.selectOption('#events-kind', '')
    await page.waitForSelector('#events li.warning')
    assert.equal(await page.locator('#events img').count(), 0)
  })

  test('without the token nothing is banned; with it, by keyboard alone, it is', async () => {
    const row = page.locator('#peers tr').nth(1)
    await row.locator('button').focus()
    await page.keyboard.press('Enter')
    await page.waitForSelector('#ask-dialog[open]')
    await page.click('#ask-dialog button[value=ok]')
    await page.waitForSelector('#token-dialog[open]')
    await page.fill('#token', 'a guess')
    await page.keyboard.press('Enter')
    await page.waitForSelector('#token-dialog[open] >> text=This token is wrong')
    assert.deepEqual(observed.asked, [])
    await page.fill('#token', TOKEN)
    await page.keyboard.press('Enter')
    await row.locator('.dot.banned').waitFor()
    const [name, peer] = observed.asked[0] ?? []
    assert.equal(name, 'ban')
    assert.equal(observed.status().peers.find(({ state }) => state === 'banned')?.id, peer)
    assert.equal(await row.locator('button').isVisible(), false)
  })

  test('pause and resume', async () => {
    await page.click('[data-command=pause]')
    await page.waitForSelector('#state.paused')
    await page.click('[data-command=resume]')
    await page.waitForSelector('#state.learning')
    assert.deepEqual(
      observed.asked.slice(-2).map(([name]) => name),
      ['pause', 'resume'],
    )
    assert.doesNotMatch(page.url() + (await page.content()), new RegExp(TOKEN))
  })

  test('a page of another origin neither reads nor commands', async () => {
    const before = observed.asked.length
    const foreign = createServer((_, response) => response.setHeader('content-type', 'text/html').end('<title>elsewhere</title>'))
    foreign.listen(0, '127.0.0.1')
    await once(foreign, 'listening')
    const elsewhere = await browser.context.newPage()
    await elsewhere.goto(`http://127.0.0.1:${(foreign.address() as AddressInfo).port}/`)
    const outcome = await elsewhere.evaluate(
      async ({ url, token }) => {
        const tried = async (path: string, options: RequestInit) => {
          try {
            const response = await fetch(new URL(path, url), options)
            return response.type === 'opaque' ? 'opaque' : `read ${response.status}`
          } catch {
            return 'refused'
          }
        }
        const loads = (tag: 'img' | 'script' | 'iframe', path: string) =>
          new Promise<string>((done) => {
            const element = document.createElement(tag)
            element.src = new URL(path, url).href
            element.onload = () => done(tag === 'iframe' && (element as HTMLIFrameElement).contentDocument === null ? 'blank' : 'loaded')
            element.onerror = () => done('refused')
            document.body.append(element)
          })
        const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` }
        return {
          read: await tried('/api/status', {}),
          metrics: await tried('/metrics', { mode: 'no-cors' }),
          command: await tried('/api/stop', { method: 'POST', headers, body: '{}' }),
          simple: await tried('/api/stop', { method: 'POST', mode: 'no-cors', body: '{}' }),
          form: await tried('/api/stop', { method: 'POST', mode: 'no-cors', body: new URLSearchParams({ peer: '' }) }),
          image: await loads('img', '/api/invitation.svg'),
          script: await loads('script', '/main.js'),
          frame: await loads('iframe', '/'),
          stream: await new Promise((done) => {
            const source = new EventSource(new URL('/api/stream', url))
            source.onopen = () => done('open')
            source.onerror = () => done('refused')
          }),
        }
      },
      { url: dashboard.url, token: TOKEN },
    )
    await elsewhere.close()
    foreign.close()
    assert.deepEqual(outcome, {
      read: 'refused',
      metrics: 'refused',
      command: 'refused',
      simple: 'refused',
      form: 'refused',
      image: 'refused',
      script: 'refused',
      frame: 'blank',
      stream: 'refused',
    })
    assert.equal(observed.asked.length, before)
  })

  for (const scheme of ['light', 'dark'] as const) {
    test(`axe finds nothing serious (${scheme})`, async () => {
      await page.emulateMedia({ colorScheme: scheme })
      assert.deepEqual(await seriousFaults(page), [])
    })
  }

  test(`the mixes of ${PEERS} peers draw the swarm at most once in a frame`, async () => {
    const { drawings, frames } = await page.$eval(
      '#swarm',
      async (canvas, wanted) => {
        const pen = (canvas as HTMLCanvasElement).getContext('2d')!
        const clear = pen.clearRect.bind(pen)
        const counts = { drawings: 0, frames: 0 }
        pen.clearRect = (...area) => {
          counts.drawings++
          clear(...area)
        }
        for (; counts.drawings < wanted; counts.frames++) await new Promise(requestAnimationFrame)
        return counts
      },
      DRAWINGS,
    )
    assert.ok(drawings <= frames, `${drawings} drawings in ${frames} frames`)
  })

  test('nothing of all this made the browser complain', () => {
    assert.deepEqual(complaints, [])
  })
})

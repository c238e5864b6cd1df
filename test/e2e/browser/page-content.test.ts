/** What the page shows of a run, in which order, and what it leaves out. */
import assert from 'node:assert/strict'
import { after, before, describe, type TestContext, test } from 'node:test'
import type { Page } from 'playwright-core'
import { STATISTICS } from '../../../src/learn/statistics.ts'
import { TRAINING } from '../../../src/observe/charts/titles.js'
import { serveDashboard } from '../../../src/observe/dashboard/server.ts'
import type { Observed } from '../../../src/observe/dashboard/source.ts'
import type { PeerStatus } from '../../../src/observe/events.ts'
import { describeRun } from '../../../src/observe/run-description.ts'
import { ledgerOf, merged } from '../../../src/wire/ledger/merge.ts'
import { leftmostBoard } from '../../support/board.ts'
import { type Browser, launchBrowser, seriousFaults, skipWithoutBrowser } from '../../support/browser.ts'
import { fakeObserved } from '../../support/observed.ts'
import { searching } from '../../support/searching.ts'
import { trained } from '../../support/trained.ts'

const HOSTILE = '<img src=x onerror=alert(1)>'
/** What a phone's browser leaves of its screen, and a small laptop's. */
const SCREENS = [
  { width: 390, height: 664 },
  { width: 1366, height: 650 },
]

describe('what the page shows', { skip: skipWithoutBrowser }, () => {
  let browser: Browser
  before(async () => {
    browser = await launchBrowser()
  })
  after(() => browser?.close())

  /** A page over a run of `others` other peers, after two ticks; `change` alters what the daemon says. */
  async function open(context: TestContext, others: number, change: (fake: Observed) => Partial<Observed>): Promise<Page> {
    const fake = fakeObserved(others)
    const dashboard = await serveDashboard({ ...fake, ...change(fake) }, { host: '127.0.0.1', port: 0 }, 'token')
    const page = await browser.context.newPage()
    const errors: string[] = []
    page.on('pageerror', (error) => errors.push(error.message))
    context.after(async () => {
      await page.close()
      await dashboard.close()
      assert.deepEqual(errors, [])
    })
    fake.tick()
    fake.tick()
    await page.goto(dashboard.url)
    await page.waitForSelector('#returns .uplot')
    return page
  }
  const texts = (page: Page, selector: string) => page.locator(`${selector}:visible`).allTextContents()

  test("a detached run has its description's figures, its guests and its standing warnings", async (context) => {
    const running = { state: 'running', stepsPerSecond: 200, returnMean: 7 } as const
    const ledger = merged(
      ledgerOf('trusted', { a: trained('a', 6_000, 90, { ...running, warnings: [{ code: 'disk_full', steps: 400 }] }) }),
      ledgerOf('guests', { b: trained(HOSTILE, 2_000, 30, { ...running, stepsPerSecond: 50, returnMean: 999 }) }),
    )
    const terms = { incarnation: 1, by: 'a', budget: { kind: 'total', total: 12_000 }, horizon: null, ended: null }
    const wholeRun = describeRun({ ledger: { ...ledger, terms }, heard: ['a', 'b'] })
    const page = await open(context, 0, (fake) => ({ status: () => ({ ...fake.status(), stopped: true, wholeRun }) }))
    const tiles = await texts(page, ':is(#tile-return, #tile-steps, #tile-rate, #tile-time, #tile-left)')
    assert.deepEqual(tiles, ['7.00', '8.00k', '250', '1:30', 'about 0:30 left'])
    assert.deepEqual(await texts(page, '#peers td:is(:nth-child(1), :nth-child(3))'), ['a', '200', `${HOSTILE} (guest)`, '50'])
    assert.match((await texts(page, '#warnings')).join(), /^a: since its step 400, its disk is full/)
  })

  test('a person plays Connect Four with mouse and keyboard, in either seat, and not into a full column', async (context) => {
    const page = await open(context, 0, () => ({ board: leftmostBoard() }))
    const says = (text: string) => page.waitForSelector(`#board-line:has-text("${text}")`)
    const discs = () => page.locator('#board :is(.red, .yellow)').count()
    const play = async (press: () => Promise<void>, then = 'Your move') => {
      await press()
      await says(then)
    }
    const first = page.locator('#board button').first()
    for (let move = 0; move < 3; move++) await play(() => first.click())
    assert.equal(await first.getAttribute('aria-label'), 'Column 1: from the bottom red, yellow, red, yellow, red, yellow')
    await play(() => page.keyboard.press('1'), 'Column 1 is full')
    assert.equal(await discs(), 6)
    await page.keyboard.press('ArrowLeft')
    for (let move = 0; move < 3; move++) await play(() => page.keyboard.press('Enter'), 'played column 2')
    await play(() => page.keyboard.press('7'), 'You win')
    await page.keyboard.press('4')
    assert.deepEqual([await discs(), await page.locator('#board button:last-child .red.winning').count()], [13, 4])
    assert.deepEqual(await seriousFaults(page), [])

    await play(() => page.getByText('the policy begins').click(), 'played column 1. Your move, as yellow')
    for (const then of ['Your move', 'Your move', 'It wins']) await play(() => page.keyboard.press('5'), then)
    assert.equal(await discs(), 7)
  })

  test('a search: members, copies and values, live and after a reload, and nothing about averaging', async (context) => {
    let selections = 1
    const page = await open(context, 1, (fake) => ({ status: () => searching(fake.status(), selections, HOSTILE) }))
    await page.waitForSelector('#scores .uplot')
    assert.deepEqual(await texts(page, '#search-cards h2'), ['Candidates'])
    selections = 4
    for (const screen of SCREENS) {
      await page.setViewportSize(screen)
      await page.waitForSelector('#scores .names b:text("120.0")')
      assert.deepEqual(await texts(page, '#search-cards h2'), ['Candidates', 'Who copied whom', 'Copies'])
      assert.deepEqual(await texts(page, '#search-cards .named'), ['atlas/1', `${HOSTILE}/0`, 'atlas/0'])
      assert.deepEqual(await texts(page, '#values h3'), ['gamma', 'learningRate'])
      assert.deepEqual(await texts(page, '#values .curve:first-child b'), ['0.99', '0.9993', '0.9993'])
      assert.deepEqual(
        (await texts(page, ':is(h2, th, #swarm-way, #invite)')).filter((text) => /averag|consensus/i.test(text)),
        [],
      )
      await page.reload()
    }
    await page.waitForSelector('#values .uplot')
    assert.deepEqual(await seriousFaults(page), [])
  })

  test('a run with everything: returns and success first, peers by name, rounds in words, info as text', async (context) => {
    const info = [HOSTILE, '__proto__', 'w'.repeat(64), ...Array.from({ length: 28 }, (_, i) => `x${i}`)]
    const named = ['birch', HOSTILE, undefined]
    const page = await open(context, 3, (fake) => ({
      statistics: () => ({
        ...Object.fromEntries([...Object.keys(STATISTICS), ...info.map((name) => `info/${name}`)].map((key) => [key, 0.5])),
        'rollout/success_rate': 0.875,
      }),
      status: () => ({
        ...fake.status(),
        ...{ peerName: 'atlas', returnMean: 0.94712, successRate: 0.875, cooperation: 'the reason' },
        way: 'rollouts',
        peers: fake.status().peers.map((peer, i) => ({ ...peer, returnMean: 8.254, ...(named[i] && { name: named[i] }) })),
      }),
    }))
    assert.deepEqual(await texts(page, '.lead .head p'), ['0.947', '87.5%'])
    const [, , , unnamed] = await texts(page, '#peers .name')
    assert.match(unnamed!, /^\.\.\w{8}$/)
    assert.deepEqual(await texts(page, '#returns .names span'), [
      'atlas (this peer) 0.947',
      'birch 8.25',
      `${HOSTILE} 8.25`,
      `${unnamed} 8.25`,
    ])
    assert.deepEqual(await texts(page, '#swarm-way, #swarm-line'), ['Shared replay', 'The reason.'])
    const first = ['Evaluation return', 'Exploitability', 'Elo rating', 'Episode length', 'Approximate KL divergence', 'Explained variance']
    assert.deepEqual((await texts(page, '#training h3')).slice(0, 6), first)
    const known = TRAINING.map(({ key }) => key)
    assert.deepEqual(await texts(page, '#training code'), known, 'every chart is of a statistic that learners report')
    assert.deepEqual(await texts(page, '#info h3'), info.toSorted())
    assert.equal(await page.locator('main img[src=x]').count(), 0)
    assert.deepEqual(await seriousFaults(page), [])
    for (const screen of SCREENS) {
      await page.setViewportSize(screen)
      await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth)
      const { y, height } = (await page.locator('#success .plot').boundingBox())!
      assert.ok(y + height <= screen.height, `the success rate ends at ${y + height} of ${screen.height} pixels`)
    }
  })

  test('a group that averages gradients: where the time goes, and what another machine would bring', async (context) => {
    const group = { peers: 2, share: 0.5, times: { collecting: 0.25, updating: 0.6, waiting: 0.15, soonerWithOneMore: 1.3 } }
    const status = { way: 'gradients', group, cooperation: 'the reason', forecast: 'the gain', consensusDistance: 0 } as const
    const page = await open(context, 1, (fake) => ({ status: () => ({ ...fake.status(), ...status }) }))
    assert.deepEqual(await texts(page, '#swarm-way, #swarm-line'), ['Gradient averaging', 'The reason. The gain.'])
    assert.deepEqual(await texts(page, '.stage'), ['Collecting25%', 'Updating60%', 'Waiting15%'])
    assert.deepEqual(await texts(page, '#tile-apart'), ['they are identical'])
  })

  test('a peer alone, whose environment draws nothing and reports no success, has no empty panel', async (context) => {
    const page = await open(context, 0, (fake) => ({
      statistics: () => ({ 'train/ent_coef': 0.2, 'train/critic_loss': 3, 'train/explained_variance': Number.NaN }),
      watch: (show, failed) => fake.watch!((frame) => show({ ...frame, picture: null }), failed),
    }))
    await page.waitForSelector('.action')
    assert.deepEqual(await texts(page, '#training h3'), ['Entropy coefficient', 'Critic loss'])
    assert.deepEqual(await texts(page, '#swarm-way'), ['No other peers yet'])
    for (const absent of ['#success-title', '#info-title', '#policy', '#swarm', '#swarm-times', '#peers-title', '#tile-distance']) {
      assert.equal(await page.locator(absent).isVisible(), false, absent)
    }
  })

  test('a peer keeps its name and its line while others come and go, and after a reload', async (context) => {
    let present = (peers: PeerStatus['peers']) => peers.slice(4)
    const page = await open(context, 8, (fake) => ({
      watch: null,
      status: () => ({ ...fake.status(), peers: present(fake.status().peers.map((peer, i) => ({ ...peer, name: `host${i}` }))) }),
    }))
    const lines = () =>
      page.$$eval('#returns .names span', (all) =>
        all.map((entry) => [entry.textContent.split(' ')[0], entry.querySelector('i')!.style.borderTop]),
      )
    const first = await lines()
    present = (peers) => peers.filter((_, i) => i !== 5)
    await page.waitForSelector('#returns >> text=host0')
    const later = await lines()
    assert.deepEqual(later.slice(0, 5), first)
    assert.equal(new Set(later.map(([, line]) => line)).size, 9)
    present = (peers) => peers.toReversed()
    await page.reload()
    await page.waitForSelector('#returns >> text=host0')
    assert.deepEqual(await lines(), later)
    assert.equal(await page.locator('#policy-card').isVisible(), false)
  })
})

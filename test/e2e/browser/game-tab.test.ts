/** A browser tab loads a built-in game once its run asks for it, trains, and plays the run's opponent. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { launchBrowser, skipWithoutBrowser } from '../../support/browser.ts'
import { TestDaemon } from '../../support/daemon.ts'
import { statusWhere } from '../../support/tab.ts'

const START_MS = 60_000
/** Several iterations. */
const STEPS = 10_000

test("a tab trains Connect Four, Kuhn poker, and several agents with PPO's adaptive defaults", { skip: skipWithoutBrowser }, async (t) => {
  const browser = await launchBrowser()
  t.after(() => browser.close())
  const train = async (env: string, opponent?: string) => {
    const more = opponent === undefined ? ['--preset', 'modern'] : ['--set', `opponent=${opponent}`]
    const daemon = TestDaemon.spawn(t, ['start', '--browsers', '--env', env, ...more], { stepsPerSecond: 2_000 })
    const [{ browsers }, page] = await Promise.all([daemon.event('listening', START_MS), browser.context.newPage()])
    await page.goto(browsers!)
    const status = await statusWhere(page, ({ steps, returnMean }) => steps >= STEPS && returnMean !== null)
    assert.equal(status.opponent, opponent)
    await page.close()
  }
  await Promise.all([train('ConnectFour-v0', 'search-2'), train('KuhnPoker-v0', 'random'), train('Spread-v0')])
})
